package sessions

import (
	"net/netip"
	"time"

	"golang.org/x/time/rate"
)

const (
	// maxFeeders bounds the addresses that are remembered. Beyond it a random one is forgotten.
	maxFeeders = 16 << 10
	// feederHandshakes a second are reserved for all of them together.
	feederHandshakes = 10
)

// feeders remembers the addresses of publishers and peers. Before its handshake nothing else tells an
// encoder that has lost its connection from the crowd that wants to watch it. The zero value is ready.
type feeders struct {
	addrs   map[netip.Addr]struct{}
	reserve *rate.Limiter
}

func (f *feeders) add(addr netip.Addr) {
	if f.addrs == nil {
		f.addrs, f.reserve = make(map[netip.Addr]struct{}), rate.NewLimiter(feederHandshakes, feederHandshakes)
	}
	f.addrs[addr] = struct{}{}
	for other := range f.addrs {
		if len(f.addrs) <= maxFeeders {
			break
		}
		if other != addr {
			delete(f.addrs, other)
		}
	}
}

// allow reports whether addr gets one of the reserved handshakes, and counts it.
func (f *feeders) allow(now time.Time, addr netip.Addr) bool {
	_, known := f.addrs[addr]
	return known && f.reserve.AllowN(now, 1)
}

// addFeeder notes the address of a publisher or a peer.
func (g *admitter) addFeeder(addr netip.Addr) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.feeders.add(addr)
}
