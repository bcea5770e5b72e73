package bench

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
)

// startProxy runs a proxy in g until ctx ends.
func startProxy(ctx context.Context, g *errgroup.Group, cfg udpproxy.Config) (*udpproxy.Proxy, error) {
	p, err := udpproxy.Listen(cfg)
	if err == nil {
		g.Go(func() error { return p.Run(ctx) })
	}
	return p, err
}

// accessQueue is how long the queue of an access path is, in time at its rate.
const accessQueue = 100 * time.Millisecond

// shapeOf is either direction of a path that loses only what its queue has no room for.
func shapeOf(mbps float64, rtt time.Duration) netpath.Shape {
	rate := mbps * 1e6 / 8
	return netpath.Shape{Delay: rtt / 2, Rate: rate, Queue: int(rate * accessQueue.Seconds())}
}

// openAccess gives each client its own path to the relay at addr, until ctx ends. The relay sees packets come from
// the IP address source (empty = any). It returns the address to dial.
func openAccess(ctx context.Context, g *errgroup.Group, source, addr string, s netpath.Shape) (string, error) {
	p, err := startProxy(ctx, g, udpproxy.Config{Server: addr, Source: source, Up: s, Down: s, PerClient: true})
	if err != nil {
		return "", err
	}
	return p.Addr(), nil
}

// badPath shapes what the server at addr sends. Packets from clients have the same delay, but no loss or bottleneck.
func badPath(addr string, s netpath.Shape, seed uint64) udpproxy.Config {
	return udpproxy.Config{Server: addr, Down: s, Up: netpath.Shape{Delay: s.Delay}, Seed: seed}
}

// OpenPath keeps the first path of a configuration open between the relay at its URL and viewers of the caller's own,
// until ctx ends. ready is told the address at which they find the relay.
func OpenPath(ctx context.Context, cfg PathConfig, ready func(addr string)) error {
	u, err := cfg.running()
	if err != nil {
		return err
	}
	p, err := udpproxy.Listen(badPath(u.Host, cfg.shape(cfg.Rows[0], cfg.RTTs[0]), 1))
	if err != nil {
		return fmt.Errorf("path to the relay: %w", err)
	}
	ready(p.Addr())
	return p.Run(ctx)
}
