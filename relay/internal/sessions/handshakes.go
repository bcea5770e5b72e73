package sessions

import (
	"net"
	"time"
)

// Flooded reports, and counts, that a full relay has no time for another TLS handshake.
func (t *Table) Flooded() bool {
	if !t.admitter.flooded(time.Now()) {
		return false
	}
	t.Refusals.Add(RefusedFlood)
	return true
}

// RefuseEarly reports whether to refuse a QUIC client before its handshake: there is no time for
// it, or its address holds twice the sessions that it may. Up to there clients are refused
// later, with a code that they can read.
func (t *Table) RefuseEarly(client net.Addr) bool {
	if t.Flooded() {
		return true
	}
	limit := t.cfg().Limits.SessionsPerAddress
	t.mu.Lock()
	defer t.mu.Unlock()
	if limit == 0 || uint64(t.byAddr[AddrPort(client).Addr()]) < 2*limit {
		return false
	}
	t.Refusals.Add(refusedAddress)
	return true
}

// Unproven reports whether a client has to prove its address before its handshake.
func (t *Table) Unproven(net.Addr) bool { return t.admitter.unproven(time.Now()) }

// unproven is true once half of the handshakes of this second are used up. The other half is for
// clients with a proven address, so that forged addresses cannot take them all.
func (g *admitter) unproven(now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.verdict.Saturated() || g.handshakes == nil || g.handshakes.TokensAt(now) > float64(g.handshakes.Burst())/2 {
		return false
	}
	g.retries++
	return true
}

func (g *admitter) flooded(now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.verdict.Saturated() && g.handshakes != nil && !g.handshakes.AllowN(now, 1)
}
