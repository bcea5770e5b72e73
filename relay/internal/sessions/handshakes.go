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
	t.refusedHandshake()
	return true
}

// refusedHandshake counts a client for which there was no time, and says so in the log once a minute.
func (t *Table) refusedHandshake() {
	t.Refusals.Add(RefusedFlood)
	if n, ok := t.storms.Allow(time.Now(), "", ""); ok {
		t.log.Warn("clients arrive faster than the relay can let them in; some have to try again", "repeats", n)
	}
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
	if last := g.postponed.slot(from); last.from == from && now.Sub(last.at) < fallbackTime {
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

// fallbackTime is how soon after a refused QUIC handshake a browser's WebSocket arrives.
const fallbackTime = time.Second

// postponement is an address that was told when to return.
type postponement struct {
	from netip.Addr
	at   time.Time
}

// postponements are the latest, by the hash of their address. One overwrites another with the same hash.
type postponements [2048]postponement

var postponedSeed = maphash.MakeSeed()

func (p *postponements) slot(from netip.Addr) *postponement {
	return &p[maphash.Comparable(postponedSeed, from)%uint64(len(p))]
}
