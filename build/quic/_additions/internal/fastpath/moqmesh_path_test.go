package fastpath_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/internal/fastpath"
)

// fate is what happens to a packet on a path.
type fate int

const (
	arrives fate = iota
	lost
	doubled
	overtaken // by the next packet
	rebinds   // it arrives, and the client has another address from then on
)

// path passes the packets between a client and a server on loopback. Sockets are real, because runs need GSO.
type path struct {
	t      testing.TB
	front  *net.UDPConn // faces the client
	back   atomic.Pointer[net.UDPConn]
	server net.Addr
	client atomic.Pointer[net.UDPAddr]
	lastUp atomic.Pointer[[]byte] // the client's latest packet

	mu     sync.Mutex
	decide func(n, size int) fate // nil until the handshake is over
	n      int
}

func socket(t testing.TB) *net.UDPConn {
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		panic(err)
	}
	_ = c.SetReadBuffer(1 << 20) // a smaller buffer only loses packets
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func newPath(t testing.TB, server net.Addr) *path {
	p := &path{t: t, front: socket(t), server: server}
	p.rebind()
	go p.forward(p.front, func(packet []byte, from *net.UDPAddr) {
		p.client.Store(from)
		p.lastUp.Store(new(bytes.Clone(packet)))
		_, _ = p.back.Load().WriteTo(packet, p.server)
	})
	return p
}

func (p *path) rebind() {
	back := socket(p.t)
	p.back.Store(back)
	go p.forward(back, func(packet []byte, _ *net.UDPAddr) { _, _ = p.front.WriteTo(packet, p.client.Load()) })
}

func (p *path) setFates(decide func(n, size int) fate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.decide = decide
}

func (p *path) next(size int) fate {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decide == nil {
		return arrives
	}
	p.n++
	return p.decide(p.n, size)
}

func (p *path) forward(from *net.UDPConn, send func([]byte, *net.UDPAddr)) {
	var waiting []byte
	for buf := make([]byte, 2000); ; {
		n, addr, err := from.ReadFromUDP(buf)
		if err != nil {
			return
		}
		switch p.next(n) {
		case lost:
			continue
		case overtaken:
			waiting = bytes.Clone(buf[:n])
			continue
		case doubled:
			send(buf[:n], addr)
		case rebinds:
			p.rebind()
		}
		send(buf[:n], addr)
		if waiting != nil {
			send(waiting, addr)
			waiting = nil
		}
	}
}

// connect returns both ends of a connection over a path. config is the client's.
func connect(ctx context.Context, t testing.TB, config *quic.Config) (server, client *quic.Conn, p *path) {
	public, key, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert, err := x509.CreateCertificate(nil, template, template, public, key)
	check(t, err)
	protocols := []string{"test"}
	listening, dialling := &quic.Transport{Conn: socket(t)}, &quic.Transport{Conn: socket(t)}
	t.Cleanup(func() { _, _ = listening.Close(), dialling.Close() })
	ln, err := listening.Listen(
		&tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}}, NextProtos: protocols},
		&quic.Config{EnableDatagrams: true, EnableStreamResetPartialDelivery: true, InitialPacketSize: 1200})
	check(t, err)

	p = newPath(t, ln.Addr())
	config.EnableDatagrams, config.EnableStreamResetPartialDelivery, config.InitialPacketSize = true, true, 1200
	config.KeepAlivePeriod = 100 * time.Millisecond // a server learns of a new address only from the client's packets
	client, err = dialling.Dial(ctx, p.front.LocalAddr(), &tls.Config{InsecureSkipVerify: true, NextProtos: protocols}, config)
	check(t, err)
	server, err = ln.Accept(ctx)
	check(t, err)
	return server, client, p
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func totals() map[string]uint64 {
	counts := make(map[string]uint64)
	fastpath.Totals(func(name string, _ bool, n uint64) { counts[name] = n })
	return counts
}

// strictController has a fixed window and rate, and notes where a connection does not obey them.
type strictController struct {
	t *testing.T

	inFlight  int
	last      int64         // packet number
	free      time.Duration // when the path has carried all that was sent
	burstAt   time.Duration
	unallowed int // packets at burstAt that the window or the pacing did not allow
}

const (
	strictWindow = 60_000
	perByte      = 20 * time.Nanosecond
	strictBurst  = 20_000 * perByte
	// A probe timeout sends two packets whatever the window says (RFC 9002 §6.2.4, §7.5), and a small one may follow them.
	probesAtOnce = 3
)

func (c *strictController) Sent(now time.Duration, number int64, size int) {
	if number <= c.last {
		c.t.Errorf("packet number %d follows %d", number, c.last)
	}
	if now != c.burstAt {
		c.burstAt, c.unallowed = now, 0
	}
	if c.inFlight >= strictWindow || !c.Paced(now) {
		c.unallowed++
	}
	if c.unallowed > probesAtOnce {
		c.t.Errorf("packet %d was sent with %d bytes in flight, %v before its time", number, c.inFlight, c.Next()-now)
	}
	c.last, c.inFlight, c.free = number, c.inFlight+size, max(c.free, now)+time.Duration(size)*perByte
}

func (c *strictController) CanSend(inFlight int) bool {
	c.inFlight = inFlight
	return inFlight < strictWindow
}

func (c *strictController) Paced(now time.Duration) bool                      { return now >= c.Next() }
func (c *strictController) Next() time.Duration                               { return max(0, c.free-strictBurst) }
func (c *strictController) Window() int                                       { return strictWindow }
func (*strictController) Acked(time.Duration, int64, int, int, time.Duration) {}
func (*strictController) Lost(int64)                                          {}
func (*strictController) Marked(int)                                          {}
func (*strictController) SetPacketSize(int)                                   {}
