package relay

import (
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/relay/internal/collector"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// measureViewer has the collector follow a session until end is called, if it is that of a viewer whom the control API knows.
func (r *Relay) measureViewer(s *sessions.Session, delivered *evidence.Delivered) (end func()) {
	st := s.Status()
	if st.Kind != sessionlog.Viewer || !collector.Measures(st.Grant.TokenID) {
		return func() {}
	}
	return r.collector.Add(&collector.Viewer{
		Conn: s.Conn, Addr: s.Request.Remote.Addr(), Transport: s.Request.Transport,
		Token: st.Grant.TokenID, Subject: st.Grant.Holder, Delivered: delivered,
	})
}
