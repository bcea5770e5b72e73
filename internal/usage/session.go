package usage

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/moq/session"
)

// Source describes a session as it is now. packets increases whenever the client is heard.
type Source func(now time.Time) (r usagerecord.Record, packets uint64)

// Session is a session that is being metered.
type Session struct {
	meter   *Meter
	source  Source
	packets uint64
	seconds float64 // from its start until the client was last heard
	history history
}

// Session begins to meter a session.
func (m *Meter) Session(source Source) *Session {
	if m == nil {
		return nil
	}
	s := &Session{meter: m, source: source}
	s.read(time.Now())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sessions[s] = struct{}{}
	return s
}

// read returns the record of the session so far. Its seconds end with the client's last packet.
func (s *Session) read(now time.Time) usagerecord.Record {
	r, packets := s.source(now)
	if packets != s.packets {
		s.packets, s.seconds = packets, r.DurationSeconds
	}
	r.DurationSeconds = s.seconds
	return r
}

// End logs the session. If its client vanished, the time that it took to notice is not counted.
func (s *Session) End(how session.End, reason string) {
	if s == nil {
		return
	}
	now := time.Now()
	s.meter.mu.Lock()
	defer s.meter.mu.Unlock()
	delete(s.meter.sessions, s)
	r, _ := s.source(now)
	if how == session.EndIdle {
		r = s.read(now)
	}
	r.Reason = reason
	s.meter.out.Add(s.history.attach(r))
}
