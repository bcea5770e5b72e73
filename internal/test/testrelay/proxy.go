package testrelay

import (
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Proxy is the link of one relay to another, or of viewers to a relay, through a UDP proxy that delays,
// counts and may narrow what goes through. It needs no rights, unlike the hosts of package testnet.
type Proxy struct {
	Front  *net.UDPConn // the dialler's other end
	target *net.UDPAddr // the relay that is dialled
	source string       // the address that it sees

	Delay    atomic.Int64 // nanoseconds, each way
	Rate     atomic.Int64 // bytes a second, each way; 0 = no limit
	Carried  atomic.Int64 // bytes of packets that went through, both ways together
	Returned atomic.Int64 // bytes of packets that the relay sent

	mu      sync.Mutex // guards the rest
	flows   map[netip.AddrPort]*net.UDPConn
	closed  bool
	running sync.WaitGroup
}

// StartProxiedMesh starts a mesh in which the pairs, "dialler-dialled", are joined by wires.
func StartProxiedMesh(t *testing.T, plans map[string]Plan, pairs ...string) (Mesh, map[string]*Proxy) {
	t.Helper()
	m, wires := NewMesh(t, plans), map[string]*Proxy{}
	for _, pair := range pairs {
		from, to, _ := strings.Cut(pair, "-")
		wires[pair] = NewProxy(t, m[to].Addr)
		m[to].doors[from] = wires[pair].Front.LocalAddr().String()
	}
	m.Start(t)
	return m, wires
}

// NewProxy begins to pass packets on to a relay, until the test ends.
func NewProxy(t *testing.T, relay string) *Proxy {
	t.Helper()
	return newProxy(t, relay, SourceAddr)
}

// NewViewerProxy is NewProxy for clients that the relay must not take for relays.
func NewViewerProxy(t *testing.T, relay string) *Proxy {
	t.Helper()
	return newProxy(t, relay, "127.0.0.1")
}

func newProxy(t *testing.T, relay, source string) *Proxy {
	t.Helper()
	w := &Proxy{source: source, flows: map[netip.AddrPort]*net.UDPConn{}}
	var err error
	if w.target, err = net.ResolveUDPAddr("udp", relay); err != nil {
		t.Fatal(err)
	}
	if w.Front, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.MustParseAddrPort(testproc.FreeAddr(t)))); err != nil {
		t.Fatal(err)
	}
	w.running.Go(w.forward)
	t.Cleanup(w.close)
	return w
}

func (w *Proxy) close() {
	w.mu.Lock()
	w.closed = true
	w.Front.Close()
	for _, back := range w.flows {
		back.Close()
	}
	w.mu.Unlock()
	w.running.Wait()
}

// forward takes what diallers send.
func (w *Proxy) forward() {
	pipes := map[netip.AddrPort]pipe{}
	defer func() {
		for _, p := range pipes {
			close(p)
		}
	}()
	buf := make([]byte, 64<<10)
	for {
		n, from, err := w.Front.ReadFromUDPAddrPort(buf)
		if err != nil {
			return
		}
		p, known := pipes[from]
		if !known {
			back := w.open(from)
			if back == nil {
				return
			}
			p = w.startPipe(func(b []byte) { back.Write(b) })
			pipes[from] = p
		}
		w.pass(p, buf[:n])
	}
}

// open makes the socket that stands for one dialler at the relay; nil once the wire is closed.
func (w *Proxy) open(from netip.AddrPort) *net.UDPConn {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	back, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(w.source)}, w.target)
	if err != nil {
		return nil
	}
	w.flows[from] = back
	w.running.Go(func() { w.backward(back, from) })
	return back
}

// backward takes what the relay sends to one dialler. An error is its port being closed while
// it restarts, until the socket is closed.
func (w *Proxy) backward(back *net.UDPConn, to netip.AddrPort) {
	p := w.startPipe(func(b []byte) { _, _ = w.Front.WriteToUDPAddrPort(b, to) }) // a packet may be lost
	defer close(p)
	buf := make([]byte, 64<<10)
	for {
		n, err := back.Read(buf)
		if err == nil {
			w.Returned.Add(int64(n))
			w.pass(p, buf[:n])
			continue
		}
		w.mu.Lock()
		closed := w.closed
		w.mu.Unlock()
		if closed {
			return
		}
	}
}

// pipe holds the packets that are on their way in one direction.
type pipe chan packet

type packet struct {
	due  time.Time
	body []byte
}

func (w *Proxy) startPipe(deliver func([]byte)) pipe {
	p := make(pipe, 4096)
	w.running.Go(func() {
		for pkt := range p {
			if wait := time.Until(pkt.due); wait > 0 {
				time.Sleep(wait)
			}
			deliver(pkt.body)
			if rate := w.Rate.Load(); rate > 0 {
				time.Sleep(time.Duration(len(pkt.body)) * time.Second / time.Duration(rate))
			}
		}
	})
	return p
}

// pass sends a packet on its way. One that finds the pipe full is lost; a narrow one holds some 64 KiB.
func (w *Proxy) pass(p pipe, body []byte) {
	if w.Rate.Load() > 0 && len(p) > 50 {
		return
	}
	select {
	case p <- packet{time.Now().Add(time.Duration(w.Delay.Load())), append([]byte(nil), body...)}:
		w.Carried.Add(int64(len(body)))
	default:
	}
}
