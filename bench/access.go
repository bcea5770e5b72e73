package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/bench/internal/netpath"
)

// accessQueue is how long the queue of an access path is, in time at its rate.
const accessQueue = 100 * time.Millisecond

// shapeOf is either direction of a path that loses only what its queue has no room for.
func shapeOf(mbps float64, rtt time.Duration) netpath.Shape {
	rate := mbps * 1e6 / 8
	return netpath.Shape{Delay: rtt / 2, Rate: rate, Queue: int(rate * accessQueue.Seconds())}
}

// access is a UDP proxy in front of a relay, which puts every socket that dials behind a path of its own.
type access struct {
	front    *net.UDPConn // which is dialled
	from, to *net.UDPAddr // from where it reaches the relay, and the relay
	shape    netpath.Shape
}

// openAccess leads to the relay at addr, which sees packets come from the IP address source (empty = any), until ctx
// ends. It returns the address to dial.
func openAccess(ctx context.Context, g *errgroup.Group, source, addr string, s netpath.Shape) (string, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err != nil {
		return "", err
	}
	front, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", err
	}
	_ = front.SetReadBuffer(4 << 20) // as much of it as the system allows
	a := &access{front: front, from: &net.UDPAddr{IP: net.ParseIP(source)}, to: to, shape: s}
	g.Go(func() error { return a.run(ctx) })
	return front.LocalAddr().String(), nil
}

// uplink takes a packet from a dialler.
type uplink func(packet []byte)

// run carries packets until ctx ends.
func (a *access) run(ctx context.Context) error {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	context.AfterFunc(ctx, func() { _ = a.front.Close() })
	links := make(map[netip.AddrPort]uplink)
	for buf := make([]byte, 64<<10); ; {
		n, dialler, err := a.front.ReadFromUDPAddrPort(buf)
		switch {
		case err != nil, links[dialler] != nil:
		case len(links) == maxDiallers:
			err = fmt.Errorf("dialled from more than %d sockets", maxDiallers)
		default:
			links[dialler], err = a.admit(ctx, &work, dialler)
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return fmt.Errorf("path: %w", err)
		}
		links[dialler](buf[:n])
	}
}

// admit lays the path of a new dialler.
func (a *access) admit(ctx context.Context, work *sync.WaitGroup, dialler netip.AddrPort) (uplink, error) {
	relay, err := net.DialUDP("udp", a.from, a.to)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = relay.Close() })
	_ = relay.SetReadBuffer(4 << 20) // as much of it as the system allows
	next, err := packetsOf(relay)
	if err != nil {
		return nil, err
	}
	up, down := &direction{lane: newLane(netpath.New(a.shape, 0))}, &direction{lane: newLane(netpath.New(a.shape, 0))}
	answer := func(packet []byte) (int, error) { return a.front.WriteToUDPAddrPort(packet, dialler) }
	work.Go(func() { up.run(ctx) })
	work.Go(func() { down.run(ctx) })
	work.Go(func() {
		for {
			if packet, err := next(); err == nil {
				down.carry(packet, answer)
			} else if !errors.Is(err, syscall.ECONNREFUSED) {
				return
			}
		}
	})
	return func(packet []byte) { up.carry(packet, relay.Write) }, nil
}
