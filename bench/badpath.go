package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/bench/internal/netpath"
)

// badPath is a UDP proxy between servers and clients, which all share one bottleneck.
// What clients send takes as long, and is neither lost nor held up.
type badPath struct {
	toClient, toServer *lane
	endpoints          []*endpoint
}

// newBadPath has no endpoints yet. seed decides which packets are lost.
func newBadPath(s netpath.Shape, seed uint64) *badPath {
	return &badPath{
		toClient: newLane(netpath.New(s, seed)),
		toServer: newLane(netpath.New(netpath.Shape{Delay: s.Delay}, seed)),
	}
}

// endpoint is where one client finds one server.
type endpoint struct {
	client *net.UDPConn // on which the client's packets come
	server *net.UDPConn
	peer   atomic.Pointer[netip.AddrPort] // the client
	bytes  atomic.Int64                   // that reached it
}

// addr is what the client dials.
func (d *endpoint) addr() string { return d.client.LocalAddr().String() }

// open adds an endpoint to the server at addr, before run.
func (p *badPath) open(addr string) (*endpoint, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err != nil {
		return nil, err
	}
	server, err := net.DialUDP("udp", nil, to)
	if err != nil {
		return nil, err
	}
	client, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		server.Close()
		return nil, err
	}
	for _, c := range []*net.UDPConn{client, server} {
		c.SetReadBuffer(4 << 20) // as much of it as the system allows
	}
	d := &endpoint{client: client, server: server}
	p.endpoints = append(p.endpoints, d)
	return d, nil
}

// close closes all endpoints.
func (p *badPath) close() {
	for _, d := range p.endpoints {
		d.client.Close()
		d.server.Close()
	}
}

// run carries packets until ctx ends, and closes all endpoints.
func (p *badPath) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	defer context.AfterFunc(ctx, p.close)()
	g.Go(func() error { p.toClient.run(ctx); return nil })
	g.Go(func() error { p.toServer.run(ctx); return nil })
	for _, d := range p.endpoints {
		g.Go(func() error { return d.read(ctx, d.client, p.toServer, d.answer) })
		g.Go(func() error { return d.read(ctx, d.server, p.toClient, d.deliver) })
	}
	return g.Wait()
}

// answer hands the server what the client sent.
func (d *endpoint) answer(packet []byte) { d.server.Write(packet) }

// deliver hands the client what the server sent.
func (d *endpoint) deliver(packet []byte) {
	if peer := d.peer.Load(); peer != nil {
		d.bytes.Add(int64(len(packet)))
		d.client.WriteToUDPAddrPort(packet, *peer)
	}
}

// read puts what comes on a socket into a lane, to be handed to out.
func (d *endpoint) read(ctx context.Context, from *net.UDPConn, into *lane, out func([]byte)) error {
	buf := make([]byte, 64<<10)
	for {
		n, peer, err := from.ReadFromUDPAddrPort(buf)
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, syscall.ECONNREFUSED): // the server is gone, or not there yet
			continue
		case err != nil:
			return fmt.Errorf("path: %w", err)
		}
		if from == d.client {
			d.peer.Store(&peer)
		}
		packet := append([]byte(nil), buf[:n]...)
		into.enter(netpath.Packet{Size: n, Deliver: func() { out(packet) }})
	}
}

// lane plays one direction in real time. One goroutine sleeps towards the head of its queue, so that
// packets stay in order: a timer each would mix those of a burst, which QUIC takes for loss.
type lane struct {
	began time.Time
	wakec chan struct{}

	mu  sync.Mutex
	way *netpath.Way // guarded by mu
}

func newLane(w *netpath.Way) *lane {
	return &lane{began: time.Now(), wakec: make(chan struct{}, 1), way: w}
}

// with calls f with the way and its time.
func (l *lane) with(f func(w *netpath.Way, now time.Duration)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.way, time.Since(l.began))
}

func (l *lane) enter(p netpath.Packet) {
	l.with(func(w *netpath.Way, now time.Duration) { w.Enter(now, p) })
	l.wake()
}

func (l *lane) setRate(rate float64) {
	l.with(func(w *netpath.Way, now time.Duration) { w.SetRate(now, rate) })
	l.wake()
}

func (l *lane) count() (c netpath.Count) {
	l.with(func(w *netpath.Way, now time.Duration) { c = w.Count(now) })
	return c
}

func (l *lane) wake() {
	select {
	case l.wakec <- struct{}{}:
	default:
	}
}

// run delivers packets when they have arrived, until ctx ends.
func (l *lane) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-l.wakec:
		case <-ctx.Done():
			return
		}
		if wait, ok := l.deliver(); ok {
			timer.Reset(wait)
		}
	}
}

// deliver hands over all that has arrived, and says how long the next packet takes, if there is one.
func (l *lane) deliver() (wait time.Duration, ok bool) {
	for {
		var p netpath.Packet
		var arrived bool
		l.with(func(w *netpath.Way, now time.Duration) {
			if p, arrived = w.Leave(now); !arrived {
				var at time.Duration
				at, ok = w.Next()
				wait = at - now
			}
		})
		if !arrived {
			return wait, ok
		}
		p.Deliver()
	}
}

// OpenPath keeps the first path of a configuration open between the relay at its URL and viewers of the caller's own,
// until ctx ends. ready is told the address at which they find the relay.
func OpenPath(ctx context.Context, cfg PathConfig, ready func(addr string)) error {
	u, err := cfg.running()
	if err != nil {
		return err
	}
	p := newBadPath(cfg.shape(cfg.Rows[0], cfg.RTTs[0]), 1)
	d, err := p.open(u.Host)
	if err != nil {
		return fmt.Errorf("path to the relay: %w", err)
	}
	ready(d.addr())
	return p.run(ctx)
}
