package control

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/control/conf"
)

// maxAddresses bounds the addresses that are remembered. Beyond it, all that have not called recently are forgotten at
// once.
const maxAddresses = 50_000

// burst is the number of seconds' worth of calls that may come at once.
const burst = 10

// guard limits the rate of calls without a key by address.
type guard struct {
	proxies []netip.Prefix
	rate    rate.Limit // 0 = unlimited

	mu     sync.Mutex // guards both maps
	recent map[netip.Prefix]*rate.Limiter
	older  map[netip.Prefix]*rate.Limiter
}

func newGuard(cfg conf.Control) (*guard, error) {
	g := &guard{rate: rate.Limit(cfg.CallsPerAddress), recent: make(map[netip.Prefix]*rate.Limiter)}
	for _, text := range cfg.TrustedProxies {
		p, err := conf.ParseNetwork(text)
		if err != nil {
			return nil, err
		}
		g.proxies = append(g.proxies, p)
	}
	return g, nil
}

// allow reports whether the address behind a request may make another call.
func (g *guard) allow(r *http.Request, now time.Time) bool {
	if g.rate == 0 {
		return true
	}
	// An IPv6 host usually has a whole /64.
	addr := g.client(r)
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

// client returns the address that a request comes from: that of the connection, or the one in X-Forwarded-For that the
// last trusted proxy received it from.
func (g *guard) client(r *http.Request) netip.Addr {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	addr, _ := netip.ParseAddr(host)
	addr = addr.Unmap().WithZone("")
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(hops) - 1; i >= 0 && g.trusts(addr); i-- {
		hop := strings.TrimSpace(hops[i])
		next, err := netip.ParseAddr(hop)
		if err != nil { // some proxies append the port
			withPort, err := netip.ParseAddrPort(hop)
			if err != nil {
				break
			}
			next = withPort.Addr()
		}
		addr = next.Unmap().WithZone("")
	}
	return addr
}

func (g *guard) trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(g.proxies, func(p netip.Prefix) bool { return p.Contains(addr) })
}
