package access

import (
	"math"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// maxCallers bounds the callers that a limiter remembers. Beyond it, all that have not called recently are forgotten at
// once.
const maxCallers = 50_000

// burst is the number of seconds' worth of calls that may come at once.
const burst = 10

// Limiter limits the rate of calls of each caller.
type Limiter[Caller comparable] struct {
	rate rate.Limit // 0 = unlimited

	mu     sync.Mutex // guards both maps
	recent map[Caller]*rate.Limiter
	older  map[Caller]*rate.Limiter
}

// NewLimiter allows each caller a number of calls a second; 0 = any.
func NewLimiter[Caller comparable](perSecond float64) *Limiter[Caller] {
	return &Limiter[Caller]{rate: rate.Limit(perSecond), recent: make(map[Caller]*rate.Limiter)}
}

// Allow reports whether a caller may make another call.
func (g *Limiter[Caller]) Allow(c Caller, now time.Time) bool {
	if g.rate == 0 {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.recent[c]
	if l == nil {
		if len(g.recent) >= maxCallers/2 {
			g.older, g.recent = g.recent, make(map[Caller]*rate.Limiter)
		}
		if l = g.older[c]; l == nil {
			l = rate.NewLimiter(g.rate, max(1, int(min(burst*g.rate, math.MaxInt32))))
		}
		g.recent[c] = l
	}
	return l.AllowN(now, 1)
}

// AddressLimiter is a Limiter for the addresses of clients.
type AddressLimiter struct{ *Limiter[netip.Prefix] }

// NewAddressLimiter allows each address a number of calls a second; 0 = any.
func NewAddressLimiter(perSecond float64) *AddressLimiter {
	return &AddressLimiter{NewLimiter[netip.Prefix](perSecond)}
}

// Allow reports whether an address may make another call.
func (g *AddressLimiter) Allow(addr netip.Addr, now time.Time) bool {
	bits := 32
	if addr.Is6() { // an IPv6 host usually has a whole /64
		bits = 64
	}
	network, err := addr.Prefix(bits)
	return err != nil || g.Limiter.Allow(network, now)
}
