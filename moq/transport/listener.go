package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/internal/quicbuild"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// ListenConfig configures a Listener.
type ListenConfig struct {
	// ALPNs are the accepted MoQ versions, best first. The server's order decides on raw QUIC, the
	// client's on WebTransport.
	ALPNs []string
	// TLS provides certificates. Its NextProtos are ignored.
	TLS *tls.Config
	// QUIC configures the connections; nil means DefaultQUIC.
	QUIC *quic.Config
	// Congestion is what makes the connections slow down.
	Congestion Congestion
	// NoFastPath leaves all packets to quic-go's own code and goroutines, which takes more CPU time.
	NoFastPath bool
	// Handshake limits the time for the TLS handshake and for the CONNECT request. Zero: 10 s.
	Handshake time.Duration
	// CheckOrigin reports whether a page may connect with WebTransport; nil allows all.
	CheckOrigin func(*http.Request) bool
	// Refuse reports whether to refuse an address before the TLS handshake; nil refuses none.
	Refuse func(net.Addr) bool
	// Postpone is asked next, and can refuse a client for now. It returns when the client should try
	// again, see [RetryAfter]; 0 accepts it. nil accepts all.
	Postpone func(net.Addr) time.Duration
	// Queue is asked last. With a retry above 0 it refuses a client as Postpone does. With a turn, the expensive part of the
	// handshake waits for a value from that channel, which has to come within seconds; false ends the handshake. nil accepts all.
	Queue func(net.Addr) (turn <-chan bool, retry time.Duration)
	// Unproven reports whether an address has to be verified with a round trip first (QUIC Retry);
	// nil means none.
	Unproven func(net.Addr) bool
	// MaxHandshakes is how many handshakes can be in progress. Zero: 4096. From a quarter on
	// clients have to prove their address.
	MaxHandshakes int
	// Crowded, if not nil, is called for each client that is refused for that reason.
	Crowded func()
	// ResetKey lets a restarted listener tell peers of the previous one that their connection is
	// gone, as soon as they send a packet of some size (stateless resets, RFC 9000 §10.3). The key
	// must stay the same. nil: peers notice after the idle timeout.
	ResetKey *quic.StatelessResetKey
	// Sockets is how many UDP sockets share the port and the work of receiving; zero: one. More need Linux and a
	// *net.UDPConn without SO_REUSEPORT, whose other options they do not inherit. Otherwise the listener logs a warning and
	// uses one.
	Sockets int
	// Log receives errors that occur before there is a session; nil discards them.
	Log *slog.Logger
}

// firstPackets is the size of packets in bytes until larger ones have been tested on the path: the
// minimum for QUIC (RFC 9000 §14).
const firstPackets = 1200

// DefaultQUIC returns a configuration suitable for a relay. With unmodified quic-go it turns MTU discovery off: that
// never lowers its packet size, so media would stop for good when a path moves into a tunnel.
func DefaultQUIC() *quic.Config {
	return &quic.Config{
		MaxIdleTimeout:                   10 * time.Second,
		KeepAlivePeriod:                  3 * time.Second,
		MaxIncomingStreams:               10_000,
		MaxIncomingUniStreams:            10_000,
		EnableDatagrams:                  true,
		EnableStreamResetPartialDelivery: true,
		InitialPacketSize:                firstPackets,
		DisablePathMTUDiscovery:          quicbuild.Unmodified(),
	}
}

// Incoming is an incoming connection.
type Incoming struct {
	Conn core.Conn
	// Transport is "quic" or "webtransport".
	Transport string
	// ALPN is the negotiated MoQ version, for session.Open.
	ALPN string
	// URL is that of the CONNECT request; nil on raw QUIC.
	URL *url.URL
	// TLS is the state after the handshake.
	TLS tls.ConnectionState
}

// Listener accepts raw QUIC and WebTransport on one UDP port.
type Listener struct {
	cfg     ListenConfig
	sockets []listenSocket
	out     chan *Incoming
	errs    chan error // the first from an acceptor
	wg      sync.WaitGroup
	stop    context.CancelFunc
	ctx     context.Context
}

// Listen starts to accept connections on pc, which the listener then owns. They wait until Serve is
// called, which is required.
func Listen(pc net.PacketConn, cfg ListenConfig) (*Listener, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.QUIC == nil {
		cfg.QUIC = DefaultQUIC()
	}
	cfg.Handshake = cmp.Or(cfg.Handshake, 10*time.Second)
	cfg.MaxHandshakes = cmp.Or(cfg.MaxHandshakes, usualHandshakes)
	sockets, err := openSockets(pc, &cfg)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", pc.LocalAddr(), err)
	}
	l := &Listener{cfg: cfg, sockets: sockets, out: make(chan *Incoming), errs: make(chan error, 1)}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.accept()
	return l, nil
}

// accept returns when all acceptors are running, as the clients of a restarted relay connect as
// soon as its port is open.
func (l *Listener) accept() {
	var began sync.WaitGroup
	for _, s := range l.sockets {
		for range max(acceptors/len(l.sockets), minAcceptors) {
			began.Add(1)
			l.wg.Go(func() {
				began.Done()
				err := l.acceptLoop(l.ctx, s.ln)
				select {
				case l.errs <- err:
				default:
				}
			})
		}
	}
	began.Wait()
}

// withProtocols sets the protocols that a configuration negotiates, including those that it selects
// for individual clients.
func withProtocols(c *tls.Config, names []string) *tls.Config {
	c = c.Clone()
	c.NextProtos = names
	choose := c.GetConfigForClient
	if choose == nil {
		return c
	}
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		chosen, err := choose(hello)
		if chosen == nil || err != nil {
			return nil, err
		}
		chosen = chosen.Clone()
		chosen.NextProtos = names
		return chosen, nil
	}
	return c
}

// Addr returns the UDP address.
func (l *Listener) Addr() net.Addr { return l.sockets[0].pc.LocalAddr() }

// Transport returns the QUIC transport, for outgoing connections from the same port. With n sockets, these
// see only one in n of their peers' stateless resets, which carry no connection id.
func (l *Listener) Transport() *quic.Transport { return l.sockets[0].tr }

// Sockets returns how many sockets are in use.
func (l *Listener) Sockets() int { return len(l.sockets) }

// Serve passes each connection to handle on its own goroutine, until ctx ends. It returns when all
// of these have returned and the port is free. The handlers have to close their connections.
func (l *Listener) Serve(ctx context.Context, handle func(context.Context, *Incoming)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for range l.sockets {
		l.wg.Go(func() { l.dispatch(ctx, handle) })
	}
	defer context.AfterFunc(ctx, l.stop)()
	err := <-l.errs
	cancel()
	l.stop()
	for _, s := range l.sockets {
		s.ln.Close()
	}
	l.wg.Wait()
	closeSockets(l.sockets)
	return err
}

// dispatch starts a handler for each connection.
func (l *Listener) dispatch(ctx context.Context, handle func(context.Context, *Incoming)) {
	for {
		select {
		case in := <-l.out:
			l.wg.Go(func() { handle(ctx, in) })
		case <-ctx.Done():
			return
		}
	}
}

// acceptors is how many goroutines wait for new connections. quic-go queues only 32 more and
// refuses the rest of a burst. Each goroutine takes 3 kB. Sockets share them, as they share the burst.
const acceptors, minAcceptors = 512, 64

// acceptLoop hands each connection to another goroutine.
func (l *Listener) acceptLoop(ctx context.Context, ln *quic.EarlyListener) error {
	for {
		c, err := ln.Accept(ctx)
		if err != nil {
			return fmt.Errorf("accept: %w", err)
		}
		l.wg.Go(func() { l.take(ctx, c) })
	}
}

// take serves HTTP/3, or passes the connection on. It begins when the ClientHello has chosen the protocol.
func (l *Listener) take(ctx context.Context, c *quic.Conn) {
	if c.ConnectionState().TLS.NegotiatedProtocol == http3.NextProtoH3 {
		l.serveH3(ctx, c)
		return
	}
	if l.awaitHandshake(ctx, c) {
		state := c.ConnectionState().TLS
		l.pass(ctx, &Incoming{Conn: newQUICConn(c), Transport: "quic", ALPN: state.NegotiatedProtocol, TLS: state})
	}
}

// awaitHandshake reports whether the handshake was completed. Nothing that the client sends may be read before.
func (l *Listener) awaitHandshake(ctx context.Context, c *quic.Conn) bool {
	select {
	case <-c.HandshakeComplete():
	case <-c.Context().Done():
		return false
	case <-ctx.Done(): // nobody else knows about it, and the client may never send more
		c.CloseWithError(0, "")
		return false
	}
	completed(c)
	control(c, l.cfg.Congestion)
	allowBacklog(c)
	if !l.cfg.NoFastPath {
		useFastPath(c)
	}
	return true
}

func (l *Listener) pass(ctx context.Context, in *Incoming) bool {
	select {
	case l.out <- in:
		return true
	case <-ctx.Done():
		in.Conn.Close(core.CodeNoError, "")
		return false
	}
}
