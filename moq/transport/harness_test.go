package transport

import (
	"context"
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// schemes selects the transports that run over UDP.
var schemes = []string{"moqt", "https"}

// served is a listener on a simulated host.
type served struct {
	host  *simlink.Host
	conns chan *Incoming
}

// serve accepts connections at an address until the test ends. Call it in a bubble.
func serve(t *testing.T, n *simlink.Network, addr string, conf ListenConfig) *served {
	t.Helper()
	s := &served{host: n.Host(addr, simlink.Line{}), conns: make(chan *Incoming)}
	l := listen(t, s.host, conf)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.Serve(ctx, func(ctx context.Context, in *Incoming) {
			select {
			case s.conns <- in:
			case <-ctx.Done():
			}
		})
	}()
	t.Cleanup(func() { cancel(); <-done })
	return s
}

// listen opens a listener on a host, with conf plus the versions and a certificate.
func listen(t *testing.T, h *simlink.Host, conf ListenConfig) *Listener {
	t.Helper()
	conf.ALPNs = protocol.Versions{Lite: protocol.Finished.Lite}.ALPNs()
	conf.TLS = &tls.Config{Certificates: []tls.Certificate{testcert.NewCA(t, "ca").Server(t, "localhost").TLS}}
	l, err := Listen(h, conf)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// from returns a configuration for dialling from a simulated host.
func from(h *simlink.Host) DialConfig {
	return DialConfig{
		ALPNs: []string{lite.V06.ALPN()}, TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
		Listen: func(string) (net.PacketConn, error) { return h, nil },
	}
}

// pair is both ends of a connection over its own link.
type pair struct {
	net            *simlink.Network
	line           *simlink.Host
	client, server core.Conn
}

// join connects a client over line. conf is the server's; nil is DefaultQUIC.
func join(t *testing.T, scheme string, line simlink.Line, conf *quic.Config) *pair {
	t.Helper()
	t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
	p := &pair{net: simlink.New(t, 7)}
	s := serve(t, p.net, "10.0.0.1:443", ListenConfig{QUIC: conf})
	p.line = p.net.Host("10.0.0.2:1", line)
	d, err := Dial(t.Context(), scheme+"://10.0.0.1/", from(p.line))
	if err != nil {
		t.Fatal(err)
	}
	p.client, p.server = d.Conn, (<-s.conns).Conn
	t.Cleanup(func() {
		p.client.Close(core.CodeNoError, "")
		p.server.Close(core.CodeNoError, "")
		time.Sleep(5 * time.Second) // the connections close in the background
	})
	return p
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
