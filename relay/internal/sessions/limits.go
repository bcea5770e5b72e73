package sessions

import (
	"net/netip"

	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// add counts a session that is not authorised yet, or returns the limit that refuses it.
func (t *Table) add(s *Session) (reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	addr := s.Request.Remote.Addr()
	if reason := t.over(len(t.all)-t.clients-t.peers, t.byAddr[addr]-t.clientsByAddr[addr], addr); reason != "" {
		return reason
	}
	t.all[s.ID] = s
	t.byAddr[addr]++
	return ""
}

// count counts an authorised session, or returns the limit that refuses it. Peers have no
// limit. force is for a session that takes over the place of another.
func (t *Table) count(s *Session, kind sessionlog.Kind, force bool) (reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	addr := s.Request.Remote.Addr()
	if kind == sessionlog.Peer {
		s.is(kind)
		t.peers++
		decrease(t.byAddr, addr)
		return ""
	}
	if reason := t.over(t.clients, t.clientsByAddr[addr], addr); reason != "" && !force {
		return reason
	}
	s.is(kind)
	t.clients++
	t.clientsByAddr[addr]++
	return ""
}

// overrun reports whether there are more sessions than the limits allow, s among them.
func (t *Table) overrun(s *Session) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	addr := s.Request.Remote.Addr()
	return t.over(t.clients-1, t.clientsByAddr[addr]-1, addr) != ""
}

// AtLimit reports whether limits.sessions is reached.
func (t *Table) AtLimit() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.over(t.clients, 0, netip.Addr{}) == refusedSessions
}

// over returns the limit that is reached with this many sessions, and this many from addr.
func (t *Table) over(sessions, ofAddr int, addr netip.Addr) (reason string) {
	limits := &t.cfg().Limits
	switch {
	case limits.Sessions > 0 && uint64(sessions) >= limits.Sessions:
		return refusedSessions
	case limits.SessionsPerAddress > 0 && addr.IsValid() && uint64(ofAddr) >= limits.SessionsPerAddress:
		return refusedAddress
	}
	return ""
}

func (t *Table) remove(s *Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.all, s.ID)
	addr := s.Request.Remote.Addr()
	st := s.Status()
	switch st.Kind {
	case sessionlog.Peer:
		t.peers--
	default:
		t.clients--
		decrease(t.clientsByAddr, addr)
		fallthrough
	case "":
		decrease(t.byAddr, addr)
	}
	if st.Engine != nil {
		t.Tiers.Get(st.Grant.Tier).closed.Add(1)
	}
	if len(t.all) == 0 {
		t.empty.Open()
	}
}

func decrease(m map[netip.Addr]int, addr netip.Addr) {
	if m[addr]--; m[addr] <= 0 {
		delete(m, addr)
	}
}
