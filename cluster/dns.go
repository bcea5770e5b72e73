package cluster

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// DNS is a source of peers: the addresses of a host name.
type DNS struct {
	// Name is what to resolve, and how to dial the addresses.
	Name peers.DNSName
	// Server is the name server to ask, as address:port; "" = those of the system.
	Server string
	// Interval is the time from one lookup's end to the next one. Zero means 5 s.
	Interval time.Duration
	// Own returns the addresses at which this relay listens, which are not dialled; nil = none.
	Own func() ([]netip.AddrPort, error)

	lookup func(ctx context.Context, host string) ([]netip.Addr, error) // nil = ask Server
}

const (
	defaultDNSInterval = 5 * time.Second
	// lookupTimeout allows for a second query after the resolver's usual timeout of 5 s.
	lookupTimeout = 10 * time.Second
)

// resolve returns the addresses of the name.
func (d *DNS) resolve(ctx context.Context) ([]netip.Addr, error) {
	if d.lookup != nil {
		return d.lookup(ctx, d.Name.Host)
	}
	// Without StrictErrors, a failed query for one address family looks like an answer without that family. Only Go's
	// own resolver has that option, and uses Dial.
	r := net.Resolver{PreferGo: true, StrictErrors: true}
	if d.Server != "" {
		r.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, d.Server)
		}
	}
	addrs, err := r.LookupNetIP(ctx, "ip", d.Name.Host)
	if failure, ok := err.(*net.DNSError); ok && d.Server != "" {
		named := *failure
		named.Server = d.Server // the resolver names the system's server, which was not asked
		err = &named
	}
	return addrs, err
}

// peers looks up the current peers.
func (d *DNS) peers(ctx context.Context) ([]peers.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	answer, err := d.resolve(ctx)
	if err != nil {
		return nil, err
	}
	var own []netip.AddrPort
	if d.Own != nil {
		if own, err = d.Own(); err != nil {
			return nil, err
		}
	}
	return d.Name.Peers(answer, own)
}

// dnsState holds the last good answer of Config.DNS.
type dnsState struct {
	changed chan struct{} // the peers have changed; holds one signal

	mu     sync.Mutex // guards peers and status
	peers  []peers.Entry
	status source.Status
}

func (s *dnsState) list() []peers.Entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers
}

// record stores the result of a lookup. A failure keeps the peers.
func (s *dnsState) record(now time.Time, list []peers.Entry, err error) (changed, recovered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	failing := s.status.Err != nil
	if s.status.Err = err; err != nil {
		if !failing {
			s.status.FailingSince = now
		}
		return false, false
	}
	if changed = s.status.Loaded.IsZero() || !slices.Equal(list, s.peers); changed {
		s.peers, s.status.Loaded = list, now
	}
	s.status.Confirmed, s.status.FailingSince = now, time.Time{}
	return changed, failing
}

// pollDNS resolves the name of Config.DNS until ctx ends.
func (c *Cluster) pollDNS(ctx context.Context) {
	log := c.cfg.Log.With("name", c.cfg.DNS.Name.Host)
	failures := throttle.Lines{Every: time.Minute}
	for {
		list, err := c.cfg.DNS.peers(ctx)
		if ctx.Err() != nil {
			return
		}
		changed, recovered := c.dns.record(time.Now(), list, err)
		if err != nil {
			if n, ok := failures.Allow(time.Now(), "", ""); ok {
				log.Warn("cluster.dns lookup failed; keeping current peers", "err", err, "repeats", n)
			}
		}
		if recovered {
			log.Info("cluster.dns lookup works again")
		}
		if changed {
			log.Info("cluster.dns peer list changed", "peers", len(list))
			select {
			case c.dns.changed <- struct{}{}:
			default:
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(c.cfg.DNS.Interval):
		}
	}
}

// DNS returns the status of the lookups of Config.DNS; the zero value if there are none.
func (c *Cluster) DNS() source.Status {
	if c.cfg.DNS == nil {
		return source.Status{}
	}
	c.dns.mu.Lock()
	defer c.dns.mu.Unlock()
	s := c.dns.status
	s.From, s.Every = c.cfg.DNS.Name.Host, c.cfg.DNS.Interval
	return s
}
