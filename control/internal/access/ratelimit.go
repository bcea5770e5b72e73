package access

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// maxAddresses bounds the addresses that are remembered. Beyond it, all that have not called recently are forgotten at
// once.
const maxAddresses = 50_000

// burst is the number of seconds' worth of calls that may come at once.
const burst = 10

// AddressLimiter limits the rate of calls without a key by address.
type AddressLimiter struct {
	rate rate.Limit // 0 = unlimited

	mu     sync.Mutex // guards both maps
	recent map[netip.Prefix]*rate.Limiter
	older  map[netip.Prefix]*rate.Limiter
}

// NewAddressLimiter allows each address a number of calls a second; 0 = any.
func NewAddressLimiter(perSecond float64) *AddressLimiter {
	return &AddressLimiter{rate: rate.Limit(perSecond), recent: make(map[netip.Prefix]*rate.Limiter)}
}

// Allow reports whether an address may make another call.
func (g *AddressLimiter) Allow(addr netip.Addr, now time.Time) bool {
	if g.rate == 0 {
		return true
	}
	// An IPv6 host usually has a whole /64.
	bits := 32
	if addr.Is6() {
		bits = 64
	}
	network, err := addr.Prefix(bits)
	if err != nil {
		return true // not a TCP connection
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.recent[network]
	if l == nil {
		if len(g.recent) >= maxAddresses/2 {
			g.older, g.recent = g.recent, make(map[netip.Prefix]*rate.Limiter)
		}
		if l = g.older[network]; l == nil {
			l = rate.NewLimiter(g.rate, max(1, int(burst*g.rate)))
		}
		g.recent[network] = l
	}
	return l.AllowN(now, 1)
}
