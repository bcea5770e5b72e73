package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// patient is a configuration whose timeouts no stall of the machine reaches.
func patient() *quic.Config {
	c := DefaultQUIC()
	c.MaxIdleTimeout, c.HandshakeIdleTimeout = time.Minute, time.Minute
	return c
}

// echoOn serves pc with connections that send each stream back, until the test ends.
func echoOn(t *testing.T, pc net.PacketConn, conf ListenConfig) *Listener {
	t.Helper()
	conf.ALPNs, conf.QUIC, conf.Handshake = []string{lite.V06.ALPN()}, patient(), time.Minute
	conf.TLS = &tls.Config{Certificates: []tls.Certificate{testcert.NewCA(t, "ca").Server(t, "localhost").TLS}}
	l := must(Listen(pc, conf))
	var serving sync.WaitGroup
	serving.Go(func() {
		_ = l.Serve(t.Context(), func(ctx context.Context, in *Incoming) {
			defer in.Conn.Close(core.CodeNoError, "")
			for s, err := in.Conn.AcceptStream(ctx); err == nil; s, err = in.Conn.AcceptStream(ctx) {
				_, _ = io.Copy(s, s) // the client checks
				s.Close()
			}
		})
	})
	t.Cleanup(serving.Wait)
	return l
}

func loopback() net.PacketConn { return must(net.ListenPacket("udp", "127.0.0.1:0")) }

// dialFrom connects over raw QUIC.
func dialFrom(t *testing.T, tr *quic.Transport, to net.Addr, conf *quic.Config) *quic.Conn {
	t.Helper()
	c, err := tr.Dial(t.Context(), to, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{lite.V06.ALPN()}}, conf)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.CloseWithError(0, "") })
	return c
}

func clientOn(t *testing.T, pc net.PacketConn) *quic.Transport {
	tr := &quic.Transport{Conn: pc}
	t.Cleanup(func() { tr.Close(); pc.Close() })
	return tr
}

// echo has the server send some packets of data back.
func echo(c *quic.Conn) error {
	s, err := c.OpenStream()
	if err != nil {
		return err
	}
	data := bytes.Repeat([]byte("echo"), 2000)
	if _, err := s.Write(data); err != nil {
		return err
	}
	s.Close()
	got, err := io.ReadAll(s)
	if err == nil && !bytes.Equal(got, data) {
		err = errors.New("other data came back")
	}
	return err
}

// nat forwards the packets of one client from a port that can change, to a server that can change.
type nat struct {
	inside, outside net.PacketConn
	server          net.Addr
	mu              sync.Mutex // guards outside and server
	client          atomic.Value
	running         sync.WaitGroup
}

func newNAT(t *testing.T, server net.Addr) *nat {
	n := &nat{inside: loopback()}
	n.rebind(server)
	n.running.Go(func() {
		forward(n.inside, func(p []byte, from net.Addr) {
			n.client.Store(from)
			n.mu.Lock()
			defer n.mu.Unlock()
			_, _ = n.outside.WriteTo(p, n.server) // QUIC repeats what is lost
		})
	})
	t.Cleanup(func() { n.inside.Close(); n.outside.Close(); n.running.Wait() })
	return n
}

func (n *nat) rebind(server net.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	outside := loopback()
	if n.outside != nil {
		n.outside.Close()
	}
	n.outside, n.server = outside, server
	n.running.Go(func() {
		forward(outside, func(p []byte, _ net.Addr) {
			if client, ok := n.client.Load().(net.Addr); ok {
				_, _ = n.inside.WriteTo(p, client)
			}
		})
	})
}

func forward(pc net.PacketConn, to func([]byte, net.Addr)) {
	p := make([]byte, 2000)
	for n, from, err := pc.ReadFrom(p); err == nil; n, from, err = pc.ReadFrom(p) {
		to(p[:n], from)
	}
}

// TestSocketsSurviveRebinding: clients connect to several sockets, with and without Retry, and stay connected when their
// address changes. A packet at the wrong socket would be answered with a stateless reset.
func TestSocketsSurviveRebinding(t *testing.T) {
	for _, retry := range []bool{false, true} {
		l := echoOn(t, loopback(), ListenConfig{Sockets: 16, ResetKey: &quic.StatelessResetKey{1}, Unproven: func(net.Addr) bool { return retry }})
		if l.Sockets() != 16 {
			t.Fatalf("%d sockets, want 16", l.Sockets())
		}
		for range 8 {
			nat := newNAT(t, l.Addr())
			c := dialFrom(t, clientOn(t, loopback()), nat.inside.LocalAddr(), patient())
			for range 2 { // after the first exchange the handshake is confirmed, and addresses may change
				if err := echo(c); err != nil {
					t.Fatal(err)
				}
			}
			nat.rebind(l.Addr())
			if err := echo(c); err != nil {
				t.Fatalf("retry %v, from a new address: %v", retry, err)
			}
		}
	}
}

// TestSocketsShareTokens: an address that one socket has proven needs no Retry at the others.
func TestSocketsShareTokens(t *testing.T) {
	var asked atomic.Int64
	l := echoOn(t, loopback(), ListenConfig{Sockets: 16, Unproven: func(net.Addr) bool { asked.Add(1); return true }})
	tokens := &lastToken{got: make(chan struct{})}
	tr, conf := clientOn(t, loopback()), patient()
	conf.TokenStore = tokens
	dialFrom(t, tr, l.Addr(), conf)
	<-tokens.got
	before := asked.Load()
	for range 4 {
		dialFrom(t, tr, l.Addr(), conf)
	}
	if asked.Load() != before {
		t.Error("a client with a token was asked to prove its address")
	}
}

// lastToken is a quic.TokenStore.
type lastToken struct {
	token atomic.Pointer[quic.ClientToken]
	got   chan struct{}
}

func (s *lastToken) Pop(string) *quic.ClientToken { return s.token.Load() }
func (s *lastToken) Put(_ string, token *quic.ClientToken) {
	if s.token.Swap(token) == nil {
		close(s.got)
	}
}

// TestSocketsReset: a successor with the same key resets connections, whatever its number of sockets.
func TestSocketsReset(t *testing.T) {
	key := &quic.StatelessResetKey{1}
	for _, c := range [][2]int{{1, 16}, {16, 3}, {16, 1}} {
		former := echoOn(t, loopback(), ListenConfig{Sockets: c[0], ResetKey: key})
		nat := newNAT(t, former.Addr())
		conn := dialFrom(t, clientOn(t, loopback()), nat.inside.LocalAddr(), patient())
		if err := echo(conn); err != nil {
			t.Fatal(err)
		}
		nat.rebind(echoOn(t, loopback(), ListenConfig{Sockets: c[1], ResetKey: key}).Addr())
		if err := echo(conn); !errors.As(err, new(*quic.StatelessResetError)) {
			t.Errorf("%d sockets, then %d: %v, want a stateless reset", c[0], c[1], err)
		}
	}
}

// TestSocketsDial: the answers to a dial from the listener's port reach it.
func TestSocketsDial(t *testing.T) {
	from, to := echoOn(t, loopback(), ListenConfig{Sockets: 16}), echoOn(t, loopback(), ListenConfig{Sockets: 3})
	for range 4 {
		if err := echo(dialFrom(t, from.Transport(), to.Addr(), patient())); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSocketsClose: Serve closes every socket.
func TestSocketsClose(t *testing.T) {
	l := must(Listen(loopback(), ListenConfig{Sockets: 4, TLS: &tls.Config{}}))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	_ = l.Serve(ctx, nil)
	for i, s := range l.sockets {
		if err := s.pc.Close(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("socket %d was open", i)
		}
	}
}

// TestSocketsFallBack: where no group can be made, one socket serves, and the log says why.
func TestSocketsFallBack(t *testing.T) {
	var log bytes.Buffer
	l := echoOn(t, struct{ net.PacketConn }{loopback()}, ListenConfig{Sockets: 4, Log: slog.New(slog.NewTextHandler(&log, nil))})
	if l.Sockets() != 1 || !strings.Contains(log.String(), "is no UDP socket") {
		t.Errorf("%d sockets, and the log has %q", l.Sockets(), &log)
	}
	if err := echo(dialFrom(t, clientOn(t, loopback()), l.Addr(), patient())); err != nil {
		t.Error(err)
	}
}
