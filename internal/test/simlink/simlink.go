// Package simlink connects hosts by simulated links, so that tests can run real QUIC in a synctest
// bubble: delays take no real time, and the test decides which packets are lost or delayed. It is
// for tests only.
//
// Start from [New]; each [Network.Host] is a net.PacketConn with its own [Line].
package simlink

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/quic-go/quic-go/testutils/simnet"
)

// Line is a host's connection to the network, the same in both directions. The zero value forwards
// packets immediately.
type Line struct {
	// Delay is how long a packet takes one way.
	Delay time.Duration
	// Loss is the share of lost packets, 0 to 1.
	Loss float64
	// Jitter is the most that is added to Delay, at random. Packets keep their order.
	Jitter time.Duration
	// Deaf loses all packets to the host, Mute all from it.
	Deaf, Mute bool
	// Rate is in bytes per second. Zero: no limit.
	Rate int
	// Queue is how many bytes can wait for Rate; further packets are dropped. Zero: 64 KiB.
	Queue int
	// MTU is the largest payload in bytes; larger packets are lost silently. Zero: no limit.
	MTU int
}

const defaultQueue = 64 << 10

// Network forwards packets between its hosts. Packets to unknown addresses are lost.
type Network struct {
	t testing.TB

	mu      sync.Mutex // guards what follows, and the lines
	hosts   map[netip.AddrPort]*Host
	rand    *rand.Rand
	dropped int
}

// New returns an empty network for a test in a bubble. seed determines which packets are lost.
func New(t testing.TB, seed uint64) *Network {
	t.Helper()
	return &Network{t: t, hosts: make(map[netip.AddrPort]*Host), rand: rand.New(rand.NewPCG(seed, 0))}
}

// Host is one socket on the network.
type Host struct {
	*simnet.SimConn
	n        *Network
	line     Line           // guarded by n.mu
	seen     netip.AddrPort // the address that others see; guarded by n.mu
	up, down direction
}

// Host opens a socket at addr, say 10.0.0.1:443. It works until the test ends.
func (n *Network) Host(addr string, line Line) *Host {
	n.t.Helper()
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		n.t.Fatal(err)
	}
	h := &Host{n: n, line: line, seen: at, up: newDirection(), down: newDirection()}
	h.SimConn = simnet.NewBlockingSimConn(net.UDPAddrFromAddrPort(at), h)
	n.mu.Lock()
	n.hosts[at] = h
	n.mu.Unlock()
	var running sync.WaitGroup
	running.Go(func() { h.up.run(n.route) })
	running.Go(func() { h.down.run(h.RecvPacket) })
	n.t.Cleanup(func() {
		h.Close()
		close(h.up.stop)
		close(h.down.stop)
		running.Wait()
	})
	return h
}

// Set changes the line for packets sent from now on.
func (h *Host) Set(line Line) {
	h.n.mu.Lock()
	defer h.n.mu.Unlock()
	h.line = line
}

// Cut loses all packets from now on, in both directions.
func (h *Host) Cut() { h.Set(Line{Loss: 1}) }

// Move changes the address that others see, like a NAT that has lost its mapping. The host does not
// notice, and packets to the old address are lost.
func (h *Host) Move(addr string) {
	h.n.t.Helper()
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		h.n.t.Fatal(err)
	}
	h.n.mu.Lock()
	defer h.n.mu.Unlock()
	delete(h.n.hosts, h.seen)
	h.seen = at
	h.n.hosts[at] = h
}

// Dropped returns how many packets were lost or did not fit into a queue.
func (n *Network) Dropped() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dropped
}

// AddNode is for simnet, whose sockets register themselves.
func (h *Host) AddNode(net.Addr, simnet.PacketReceiver) {}

// SendPacket accepts a packet from the host's socket.
func (h *Host) SendPacket(p simnet.Packet) error {
	h.n.mu.Lock()
	p.From = net.UDPAddrFromAddrPort(h.seen)
	h.n.mu.Unlock()
	h.n.enter(h, &h.up, p)
	return nil
}

// route forwards a packet to the line of its destination.
func (n *Network) route(p simnet.Packet) {
	to := p.To.(*net.UDPAddr).AddrPort()
	n.mu.Lock()
	h := n.hosts[netip.AddrPortFrom(to.Addr().Unmap(), to.Port())]
	n.mu.Unlock()
	if h != nil {
		n.enter(h, &h.down, p)
	}
}

// enter adds a packet to one direction of a line, or drops it.
func (n *Network) enter(h *Host, d *direction, p simnet.Packet) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.line.MTU > 0 && len(p.Data) > h.line.MTU || h.line.Deaf && d == &h.down || h.line.Mute && d == &h.up {
		n.dropped++
		return
	}
	at, ok := d.admit(time.Now(), len(p.Data), h.line)
	if !ok || n.rand.Float64() < h.line.Loss {
		n.dropped++
		return
	}
	if h.line.Jitter > 0 {
		at = at.Add(time.Duration(n.rand.Int64N(int64(h.line.Jitter))))
	}
	select {
	case d.queue <- inFlight{p, at}:
	default:
		n.dropped++
	}
}

// direction is one direction of a line. It keeps packets in order.
type direction struct {
	queue chan inFlight
	stop  chan struct{}
	free  time.Time // when the last packet has been transmitted; guarded by Network.mu
}

type inFlight struct {
	simnet.Packet
	at time.Time // of arrival
}

func newDirection() direction {
	return direction{queue: make(chan inFlight, 4096), stop: make(chan struct{})}
}

// admit returns when a packet sent now has been transmitted, and whether there is room for it.
func (d *direction) admit(now time.Time, size int, l Line) (at time.Time, ok bool) {
	begin := now
	if d.free.After(now) {
		begin = d.free
	}
	if l.Rate > 0 {
		bound := l.Queue
		if bound == 0 {
			bound = defaultQueue
		}
		if waiting := begin.Sub(now).Seconds() * float64(l.Rate); int(waiting)+size > bound {
			return at, false
		}
		begin = begin.Add(time.Duration(float64(size) / float64(l.Rate) * float64(time.Second)))
	}
	d.free = begin
	return begin.Add(l.Delay), true
}

// run forwards packets when they are due.
func (d *direction) run(next func(simnet.Packet)) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case p := <-d.queue:
			if !d.await(timer, p.at) {
				return
			}
			next(p.Packet)
		case <-d.stop:
			return
		}
	}
}

// await waits until a time, and returns false if the network has ended.
func (d *direction) await(timer *time.Timer, at time.Time) bool {
	wait := time.Until(at)
	if wait <= 0 {
		return true
	}
	timer.Reset(wait)
	select {
	case <-timer.C:
		return true
	case <-d.stop:
		return false
	}
}
