package relay

import (
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/internal/collector"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// measureViewer has the collector follow a session until end is called, if it is that of a viewer whom the control API knows.
func (r *Relay) measureViewer(s *sessions.Session, access *session.Access) (end func()) {
	st := s.Status()
	if st.Kind != sessionlog.Viewer || !collector.Measures(st.Grant.TokenID) {
		return func() {}
	}
	v := &collector.Viewer{
		Conn: s.Conn, Addr: s.Request.Remote.Addr(), Transport: s.Request.Transport, Token: st.Grant.TokenID, Subject: st.Grant.Holder,
	}
	access.Delivered = &v.Delivered
	return r.collector.Add(v)
}
