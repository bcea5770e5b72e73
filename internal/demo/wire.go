package demo

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxFlows  = 16      // of a wire; each dial is one, and the oldest makes room
	maxPacket = 1 << 16 // bytes
	wireRoom  = 4 << 20 // bytes that a socket is asked to buffer
)

// Wire carries the UDP packets of a link between two relays, so that it can be cut.
type Wire struct {
	From, To string // names of the relays; From dials
	Spare    bool

	front    *net.UDPConn
	target   *net.UDPAddr
	cutUntil atomic.Pointer[time.Time] // nil = never cut
}

// flow is the packets from one address, and the answers.
type flow struct {
	from netip.AddrPort
	back *net.UDPConn
}

// Open opens a port on loopback that leads to target. Close it.
func (w *Wire) Open(target string) (err error) {
	if w.target, err = net.ResolveUDPAddr("udp", target); err != nil {
		return err
	}
	if w.front, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}); err != nil {
		return err
	}
	_ = w.front.SetReadBuffer(wireRoom) // less will do
	return nil
}

// Close closes the port, and ends Run.
func (w *Wire) Close() { _ = w.front.Close() }

// Addr is the address to dial in place of the target.
func (w *Wire) Addr() string { return w.front.LocalAddr().String() }

// Cut drops all packets for a time from now; 0 mends the wire.
func (w *Wire) Cut(d time.Duration) { w.cutUntil.Store(new(time.Now().Add(d))) }

// IsCut reports whether packets are dropped.
func (w *Wire) IsCut() bool {
	until := w.cutUntil.Load()
	return until != nil && time.Now().Before(*until)
}

// Run passes packets on until ctx ends. As on any network, those that cannot be sent are lost.
func (w *Wire) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, w.Close)()
	var flows []flow
	var answering sync.WaitGroup
	defer answering.Wait()
	defer func() {
		for _, f := range flows {
			_ = f.back.Close()
		}
	}()
	packet := make([]byte, maxPacket)
	for {
		n, from, err := w.front.ReadFromUDPAddrPort(packet)
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil || w.IsCut() {
			continue
		}
		i := slices.IndexFunc(flows, func(f flow) bool { return f.from == from })
		if i < 0 {
			back, err := net.DialUDP("udp", nil, w.target)
			if err != nil {
				return err
			}
			_ = back.SetReadBuffer(wireRoom) // less will do
			if len(flows) == maxFlows {
				_ = flows[0].back.Close()
				flows = flows[1:]
			}
			i, flows = len(flows), append(flows, flow{from, back})
			answering.Go(func() { w.answer(flow{from, back}) })
		}
		_, _ = flows[i].back.Write(packet[:n])
	}
}

// answer passes the target's packets back until the flow is closed.
func (w *Wire) answer(f flow) {
	packet := make([]byte, maxPacket)
	for {
		n, err := f.back.Read(packet)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil && !w.IsCut() { // an error says that the target is away
			_, _ = w.front.WriteToUDPAddrPort(packet[:n], f.from)
		}
	}
}
