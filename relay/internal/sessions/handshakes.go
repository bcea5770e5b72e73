package sessions

import (
	"net"
	"net/netip"
	"time"
)

// Flooded reports, and counts, that the relay has no time for the TLS handshake of a client over TCP.
func (t *Table) Flooded(client net.Addr) bool {
	if !t.admitter.flooded(time.Now(), AddrPort(client).Addr()) {
		return false
	}
	t.Refusals.Add(RefusedFlood)
	return true
}

// Postpone is Flooded for a QUIC client, which can be told when to return; 0 = it may come in.
func (t *Table) Postpone(client net.Addr) time.Duration {
	if !t.Flooded(client) {
		return 0
	}
	retry := min(t.cfg().Admission.RetryMS, uint64(time.Hour/time.Millisecond))
	return t.admitter.wait(time.Now(), AddrPort(client), time.Duration(retry)*time.Millisecond)
}

// RefuseEarly reports whether to refuse a QUIC client before its handshake because its address holds
// twice the sessions that it may. Up to there clients are refused later, with a code that they can read.
func (t *Table) RefuseEarly(client net.Addr) bool {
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
	limited := g.handshakes != nil && g.handshakes.TokensAt(now) <= float64(g.handshakes.Burst())/2
	if !g.verdict.Saturated() || !limited && !g.pace.Scarce(now) {
		return false
	}
	g.retries++
	return true
}

func (g *admitter) flooded(now time.Time, from netip.Addr) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	limited := g.verdict.Saturated() && g.handshakes != nil
	if limited && g.handshakes.TokensAt(now) < 1 || !g.pace.Handshake(now) {
		return !g.feeders.allow(now, from)
	}
	return limited && !g.handshakes.AllowN(now, 1)
}

// wait returns when a refused client should return: by its place in the queue, and at a full relay not
// before retry.
func (g *admitter) wait(now time.Time, from netip.AddrPort, retry time.Duration) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	// A ClientHello with a post-quantum key takes two packets, and each is refused.
	if from != g.postponed.from || !now.Before(g.postponed.until) {
		g.postponed.from, g.postponed.until = from, now.Add(g.pace.Wait(now))
	}
	if g.fullLocked() {
		return max(g.postponed.until.Sub(now), retry)
	}
	return g.postponed.until.Sub(now)
}
