package ingest

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/service"
)

// leave says that an encoder is gone. Its broadcast waits for it, except an idle standby: that has no viewers to keep, and would
// show its stale last group if the primary ended meanwhile.
func (s *Server) leave(e *encoder) {
	wait := ReconnectWindow
	if up := e.b.up; up.cost > 0 && !up.watched() {
		wait = 0
	}
	s.leaveFor(e, wait)
}

// leaveFor is leave with the time that the broadcast waits.
func (s *Server) leaveFor(e *encoder, wait time.Duration) {
	b := e.b
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != e {
		return
	}
	b.encoder = nil
	b.input.Disconnect(time.Now(), e.timedOut.Load(), ReconnectWindow+stallTime)
	b.stallLocked()
	b.wait = time.AfterFunc(wait, func() { s.end(b) })
}

// finish says that an encoder has finished. Its broadcast is over.
func (s *Server) finish(e *encoder) {
	b := e.b
	b.mu.Lock()
	mine := b.encoder == e
	if mine {
		b.encoder = nil
	}
	b.mu.Unlock()
	if mine {
		s.end(b)
	}
}

// end withdraws a broadcast, unless its encoder has come back.
func (s *Server) end(b *broadcast) {
	b.mu.Lock()
	if b.encoder != nil || b.over {
		b.mu.Unlock()
		return
	}
	b.over = true
	b.input.Close(time.Now())
	b.mu.Unlock()
	s.forget(b)
	defer b.lease.release()
	if s.restarting.Load() {
		s.forNext.interrupt(b)
		return
	}
	_ = b.w.Close() // the broadcast is over, whatever became of its last catalog
	if err := b.up.close(); err != nil {
		s.log.Warn("broadcast ended before all was delivered", "broadcast", b.name, "err", err)
		return
	}
	s.log.Info("broadcast ended", "broadcast", b.name)
}

// endAll withdraws all broadcasts, whose encoders have been disconnected.
func (s *Server) endAll() {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.live))
	s.mu.Unlock()
	var ending sync.WaitGroup
	for _, b := range all {
		ending.Go(func() {
			<-b.ready
			if b.err == nil {
				s.end(b)
			}
		})
	}
	ending.Wait()
	s.evicting.Wait()
	if s.restarting.Load() {
		if err := service.LeaveNote(s.forNext.note(time.Now())); err != nil {
			s.log.Warn("no note for the next process; HLS will resume later", "err", err)
		}
	}
}

// forget frees the name and the slot of a broadcast.
func (s *Server) forget(b *broadcast) {
	b.lease.releaseSlot()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live[b.at] == b {
		delete(s.live, b.at)
	}
}
