package control

import "context"

// logLostHLS names the streams that have lost HLS in an upgrade, at the first start after it.
func (s *Server) logLostHLS(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	ids, err := s.store.TakeLostHLS(ctx)
	if err != nil {
		s.log.Debug("the next start lists the streams that have lost HLS", "err", err)
	}
	names := s.docs.Snapshot().Namespaces()
	for _, id := range ids {
		s.log.Warn("a stream with limited seats no longer gets HLS", "target", "streams/"+id, "broadcast", names[id], "cure", "set its hls_access to always if HLS may bypass the seats")
	}
}
