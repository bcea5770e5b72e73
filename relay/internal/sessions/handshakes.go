package sessions

import (
	"hash/maphash"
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
	retry := min(t.cfg().Admission.RetryMS, uint64(time.Hour/time.Millisecond))
	wait, again := t.admitter.postpone(time.Now(), AddrPort(client), time.Duration(retry)*time.Millisecond)
	if wait > 0 && !again {
		t.Refusals.Add(RefusedFlood)
	}
	return wait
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
	// A browser tries a WebSocket as soon as WebTransport fails. If that got in, the viewer would stay on TCP.
	if last := g.postponedHosts[postponedSlot(from)]; last.from.Addr() == from && now.Sub(last.at) < sameHello {
		return !g.feeders.allow(now, from)
	}
	return g.floodedLocked(now, from)
}

func (g *admitter) floodedLocked(now time.Time, from netip.Addr) bool {
	limited := g.verdict.Saturated() && g.handshakes != nil
	if limited && g.handshakes.TokensAt(now) < 1 || !g.pace.Handshake(now) {
		return !g.feeders.allow(now, from)
	}
	return limited && !g.handshakes.AllowN(now, 1)
}

// postpone returns when a client should return: by its place in the queue, and at a full relay not
// before retry; 0 = it may come in. again: it has just been refused already.
func (g *admitter) postpone(now time.Time, from netip.AddrPort, retry time.Duration) (wait time.Duration, again bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	last := &g.postponed[postponedSlot(from)]
	if last.from == from && now.Sub(last.at) < sameHello {
		return last.wait, true
	}
	if !g.floodedLocked(now, from.Addr()) {
		return 0, false
	}
	if wait = g.pace.Wait(now); g.fullLocked() {
		wait = max(wait, retry)
	}
	*last = postponement{from, now, wait}
	g.postponedHosts[postponedSlot(from.Addr())] = *last
	return wait, false
}

// sameHello is how long packets from a refused address get the same answer. A ClientHello with a post-quantum key
// takes two, and the client may repeat them before the refusal arrives. A handshake begun for one of those is wasted.
const sameHello = time.Second

// postponement is a client that was told when to return.
type postponement struct {
	from netip.AddrPort
	at   time.Time
	wait time.Duration
}

// postponements are the latest clients, by the hash of their address. One overwrites another with the same hash.
type postponements [2048]postponement

var postponedSeed = maphash.MakeSeed()

func postponedSlot[Address comparable](a Address) uint64 {
	return maphash.Comparable(postponedSeed, a) % uint64(len(postponements{}))
}
