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

	"github.com/moqmesh/moqmesh/bench/internal/netpath"
)

// maxDiallers bounds the sockets that dial through one wire: each new session may have its own.
const maxDiallers = 256

// wire is a link of a mesh: a UDP proxy whose two directions can be delayed, narrowed and cut while it runs.
type wire struct {
	front      *net.UDPConn // which is dialled
	from, to   *net.UDPAddr // from where it reaches the server, and the server
	down, up   direction    // towards whoever dials, and back
	forwarders sync.WaitGroup
}

// direction is one way of a wire.
type direction struct {
	*lane
	cut   atomic.Bool
	mtu   atomic.Int64 // larger UDP payloads are dropped; 0 = no limit
	bytes atomic.Int64 // that were delivered
}

// newWire leads to the server at addr, which sees packets come from the IP address source.
func newWire(source, addr string, delay time.Duration, seed uint64) (*wire, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err != nil {
		return nil, err
	}
	front, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, err
	}
	w := &wire{front: front, from: &net.UDPAddr{IP: net.ParseIP(source)}, to: to}
	w.down.lane = newLane(netpath.New(netpath.Shape{Delay: delay}, seed))
	w.up.lane = newLane(netpath.New(netpath.Shape{Delay: delay}, ^seed))
	return w, nil
}

func (w *wire) url() string { return "moqt://" + w.front.LocalAddr().String() + "/" }

// cut makes both directions drop everything, or nothing.
func (w *wire) cut(dead bool) {
	w.down.cut.Store(dead)
	w.up.cut.Store(dead)
}

func (d *direction) reshape(s netpath.Shape) {
	d.with(func(w *netpath.Way, now time.Duration) { w.Reshape(now, s) })
	d.wake()
}

// carry takes a packet, and later hands a copy to out.
func (d *direction) carry(packet []byte, out func([]byte) (int, error)) {
	mtu := int(d.mtu.Load())
	if d.cut.Load() || mtu > 0 && len(packet) > mtu {
		return
	}
	packet = append([]byte(nil), packet...)
	d.enter(netpath.Packet{Size: len(packet), Deliver: func() {
		n, _ := out(packet) // the receiver may be dead, which is what is measured
		d.bytes.Add(int64(max(n, 0)))
	}})
}

// run carries packets until ctx ends.
func (w *wire) run(ctx context.Context) error {
	defer w.forwarders.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	context.AfterFunc(ctx, func() { w.front.Close() })
	w.forwarders.Go(func() { w.down.run(ctx) })
	w.forwarders.Go(func() { w.up.run(ctx) })
	servers := make(map[netip.AddrPort]*net.UDPConn)
	for buf := make([]byte, 64<<10); ; {
		n, dialler, err := w.front.ReadFromUDPAddrPort(buf)
		if err == nil && servers[dialler] == nil {
			servers[dialler], err = w.admit(ctx, dialler, len(servers))
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return fmt.Errorf("link: %w", err)
		}
		w.up.carry(buf[:n], servers[dialler].Write)
	}
}

// admit opens a socket towards the server for a new dialler, and carries the answers back.
func (w *wire) admit(ctx context.Context, dialler netip.AddrPort, others int) (*net.UDPConn, error) {
	if others == maxDiallers {
		return nil, fmt.Errorf("dialled from more than %d sockets", maxDiallers)
	}
	server, err := net.DialUDP("udp", w.from, w.to)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { server.Close() })
	answer := func(packet []byte) (int, error) { return w.front.WriteToUDPAddrPort(packet, dialler) }
	w.forwarders.Go(func() {
		for buf := make([]byte, 64<<10); ; {
			if n, err := server.Read(buf); err == nil {
				w.down.carry(buf[:n], answer)
			} else if !errors.Is(err, syscall.ECONNREFUSED) {
				return
			}
		}
	})
	return server, nil
}
