// Package transport makes connections for sessions: [Listener] accepts raw QUIC and WebTransport on
// one UDP port, and [Dial] connects to a URL. WebSocket is the fallback (package websocket).
package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/moq/address"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/internal/udp"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
)

// DialConfig configures Dial. The zero value trusts the system's certificate authorities. ALPNs
// must be set.
type DialConfig struct {
	// ALPNs are the offered MoQ versions, best first.
	ALPNs []string
	// TLS is the client's configuration; nil trusts the system's certificate authorities. Its
	// NextProtos are ignored.
	TLS *tls.Config
	// QUIC configures the connection; nil means DefaultQUIC.
	QUIC *quic.Config
	// Congestion is what makes the connection slow down.
	Congestion Congestion
	// NoFastPath leaves all packets to quic-go's own code and goroutines, which takes more CPU time.
	NoFastPath bool
	// Timeout limits the time to connect. Zero: 30 s.
	Timeout time.Duration
	// Race is how long to try an address before trying the next one in parallel (Happy Eyeballs).
	// Zero: 250 ms.
	Race time.Duration
	// ResolutionDelay is how long to wait for IPv6 addresses if IPv4 addresses are known (RFC 8305,
	// section 3). Negative: not at all. Zero: 50 ms.
	ResolutionDelay time.Duration
	// WebSocketDelay is how long QUIC is tried alone before WebSocket, for https, moqt and moql
	// URLs. Negative: no WebSocket. Zero: 200 ms.
	WebSocketDelay time.Duration
	// WebSocketIdle closes a WebSocket at both ends when nothing has arrived for this long. Zero,
	// or more than that: 30 s.
	WebSocketIdle time.Duration
	// Listen opens the UDP socket, which the connection closes; nil opens one on any port.
	Listen func(network string) (net.PacketConn, error)
}

// Dialled is an outgoing connection.
type Dialled struct {
	Conn core.Conn
	// Transport is "quic", "webtransport", "websocket", "tls", "tcp" or "unix".
	Transport string
	// ALPN is the negotiated MoQ version, for session.Open.
	ALPN string
	// Path is the path and query for the SETUP, on transports without a URL.
	Path string
	// Run, if not nil, must be called once. It waits until the connection has ended, which it does
	// when the context ends, and the last data has been sent. If a program exits earlier, the peer
	// may not learn of its Close.
	Run func(context.Context) error
}

// Dial connects to a URL: https (WebTransport), moqt or moql (raw QUIC), ws or wss (WebSocket), or
// http, which fetches the fingerprint of the certificate and then uses https, trusting only that
// certificate. QUIC falls back to WebSocket. tls is TCP with TLS; tcp and unix are plain text, the
// latter as unix:///path/of/socket?path=room. Errors do not contain the URL's query.
func Dial(ctx context.Context, rawURL string, cfg DialConfig) (*Dialled, error) {
	u, err := ParseURL(rawURL)
	if err != nil {
		return nil, fmt.Errorf("dial %q: %w", redact(rawURL), err)
	}
	cfg = cfg.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, cfg.Timeout)
	defer cancel()
	d, err := dialURL(ctx, u, cfg)
	if err != nil && u.Scheme != "ws" && u.Scheme != "wss" { // these errors already name the URL
		err = fmt.Errorf("dial %s://%s: %w", u.Scheme, u.Host, err)
	}
	return d, err
}

func (c DialConfig) withDefaults() DialConfig {
	if c.TLS == nil {
		c.TLS = &tls.Config{}
	}
	if c.QUIC == nil {
		c.QUIC = DefaultQUIC()
	}
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.Race = cmp.Or(c.Race, 250*time.Millisecond)
	c.ResolutionDelay = cmp.Or(c.ResolutionDelay, 50*time.Millisecond)
	c.WebSocketDelay = cmp.Or(c.WebSocketDelay, 200*time.Millisecond)
	if c.Listen == nil {
		c.Listen = func(network string) (net.PacketConn, error) { return net.ListenPacket(network, ":0") }
	}
	return c
}

// Again returns the configuration to reconnect to a server that was last reached over transport. If
// that was QUIC, it gets more time before the fallback to WebSocket: a server that is just starting
// misses the first packet, and the next ones follow after 0.3 and 0.9 s.
func (c DialConfig) Again(transport string) DialConfig {
	if c.WebSocketDelay >= 0 && (transport == "quic" || transport == "webtransport") {
		c.WebSocketDelay = max(c.WebSocketDelay, time.Second)
	}
	return c
}

func dialURL(ctx context.Context, u *url.URL, cfg DialConfig) (*Dialled, error) {
	switch u.Scheme {
	case "ws", "wss":
		return dialWebSocket(ctx, u, cfg)
	case "http":
		return dialPinned(ctx, u, cfg)
	case "tls":
		return dialTLS(ctx, u, cfg)
	case "tcp":
		return dialSocket(ctx, u.Scheme, u.Host, setupPath(u), cfg)
	case "unix":
		return dialSocket(ctx, u.Scheme, u.Path, unixPath(u), cfg)
	}
	return dialBoth(ctx, u, "wss", cfg)
}

// dialBoth tries QUIC, and WebSocket after a delay. The URL for WebSocket has the scheme fallback.
func dialBoth(ctx context.Context, u *url.URL, fallback string, cfg DialConfig) (*Dialled, error) {
	if cfg.WebSocketDelay < 0 {
		return dialQUIC(ctx, u, cfg)
	}
	ws := *u
	ws.Scheme = fallback
	// A relay that is full can be reached over UDP. A WebSocket would add to its load, and leave the
	// client with the worse transport.
	var full atomic.Bool
	return race(ctx, cfg.WebSocketDelay, func(ctx context.Context) (*Dialled, error) {
		d, err := dialQUIC(ctx, u, cfg)
		_, postponed := RetryAfter(err)
		full.Store(postponed)
		return d, err
	}, func(ctx context.Context) (*Dialled, error) {
		if full.Load() {
			return nil, errors.New("WebSocket was not tried")
		}
		return dialWebSocket(ctx, &ws, cfg)
	})
}

// dialSocket connects without TLS and negotiates the version in band.
func dialSocket(ctx context.Context, network, address, path string, cfg DialConfig) (*Dialled, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return overSocket(ctx, c, cfg.ALPNs, &Dialled{Transport: network, Path: path})
}

// dialTLS connects over TCP with TLS, which negotiates the version.
func dialTLS(ctx context.Context, u *url.URL, cfg DialConfig) (*Dialled, error) {
	conf := cfg.TLS.Clone()
	conf.NextProtos = socket.ALPNs(cfg.ALPNs)
	c, err := (&tls.Dialer{Config: conf}).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return nil, err
	}
	return overSocket(ctx, c, nil, &Dialled{Transport: "tls", Path: setupPath(u), ALPN: socket.Agreed(c.(*tls.Conn))})
}

// overSocket starts a connection over c and waits for the peer's parameters. If protocols are
// given, those select the version.
func overSocket(ctx context.Context, c net.Conn, protocols []string, d *Dialled) (*Dialled, error) {
	conn := socket.New(c, qmux.Config{Client: true, Protocols: protocols})
	d.Conn, d.Run = conn, move(ctx, conn)
	if err := conn.Ready(ctx); err != nil {
		d.discard()
		return nil, err
	}
	if protocols != nil {
		d.ALPN = conn.Protocol()
	}
	return d, nil
}

// move starts to transfer data, and returns [Dialled.Run].
func move(ctx context.Context, conn *qmux.Conn) func(context.Context) error {
	moving, stop := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() { ended <- conn.Run(moving) }()
	return func(ctx context.Context) error {
		defer stop()
		defer context.AfterFunc(ctx, stop)()
		return <-ended
	}
}

// dialPinned first fetches the fingerprint over plain HTTP. This does not protect against attackers
// on the path and is for development.
func dialPinned(ctx context.Context, u *url.URL, cfg DialConfig) (*Dialled, error) {
	fp, err := fetchFingerprint(ctx, u)
	if err != nil {
		return nil, err
	}
	cfg.TLS = Pinned(cfg.TLS, fp)
	secure := *u
	secure.Scheme = "https"
	return dialBoth(ctx, &secure, "ws", cfg)
}

func fetchFingerprint(ctx context.Context, u *url.URL) (string, error) {
	at := url.URL{Scheme: "http", Host: u.Host, Path: "/certificate.sha256"}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at.String(), nil)
	if err != nil {
		return "", err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", fmt.Errorf("fetch certificate fingerprint: %w", err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(io.LimitReader(res.Body, 256))
	if err != nil || res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("fetch certificate fingerprint: status %d", res.StatusCode)
	}
	return strings.TrimSpace(string(b)), nil
}

func dialWebSocket(ctx context.Context, u *url.URL, cfg DialConfig) (*Dialled, error) {
	opts := websocket.DialOptions{ALPNs: cfg.ALPNs, TLS: cfg.TLS.Clone(), Conn: qmux.Config{IdleTimeout: cfg.WebSocketIdle}}
	conn, got, err := websocket.Dial(ctx, u.String(), nil, opts)
	if err != nil {
		return nil, err
	}
	return &Dialled{Conn: conn, Transport: "websocket", ALPN: got.ALPN, Run: move(ctx, conn)}, nil
}

// dialQUIC resolves the host and tries its addresses.
func dialQUIC(ctx context.Context, u *url.URL, cfg DialConfig) (*Dialled, error) {
	addrs, err := resolve(ctx, u, cfg.ResolutionDelay)
	if err != nil {
		return nil, err
	}
	return dialAddrs(ctx, u, addrs, cfg)
}

func dialAddrs(ctx context.Context, u *url.URL, addrs []*net.UDPAddr, cfg DialConfig) (*Dialled, error) {
	attempts := make([]func(context.Context) (*Dialled, error), len(addrs))
	for i, addr := range addrs {
		attempts[i] = func(ctx context.Context) (*Dialled, error) { return dialAddr(ctx, u, addr, cfg) }
	}
	return race(ctx, cfg.Race, attempts...)
}

func dialAddr(ctx context.Context, u *url.URL, addr *net.UDPAddr, cfg DialConfig) (*Dialled, error) {
	network := "udp6"
	if addr.IP.To4() != nil {
		network = "udp4"
	}
	pc, err := cfg.Listen(network)
	if err != nil {
		return nil, err
	}
	tlsConf := cfg.TLS.Clone()
	tlsConf.ServerName = cmp.Or(tlsConf.ServerName, u.Hostname())
	tlsConf.NextProtos = cfg.ALPNs
	if u.Scheme == "https" {
		tlsConf.NextProtos = []string{http3.NextProtoH3}
	}
	tr := &quic.Transport{Conn: udp.Direct(pc)}
	c, err := tr.Dial(ctx, addr, tlsConf, cfg.QUIC)
	if err != nil {
		tr.Close()
		pc.Close()
		if app := (*quic.ApplicationError)(nil); u.Scheme != "https" && errors.As(err, &app) {
			err = closeError(err) // a relay may refuse us before the handshake is complete
		}
		return nil, err
	}
	control(c, cfg.Congestion)
	allowBacklog(c)
	if !cfg.NoFastPath {
		useFastPath(c)
	}
	context.AfterFunc(c.Context(), func() {
		time.AfterFunc(100*time.Millisecond, func() { tr.Close(); pc.Close() })
	})
	go detectRestart(c, cfg.QUIC.KeepAlivePeriod) // until c ends
	if u.Scheme != "https" {
		alpn := c.ConnectionState().TLS.NegotiatedProtocol
		return &Dialled{Conn: newQUICConn(c), Transport: "quic", ALPN: alpn, Path: setupPath(u)}, nil
	}
	return connect(ctx, c, u, cfg.ALPNs)
}

// Schemes are the URL schemes that [Dial] accepts.
var Schemes = address.Schemes()

// ParseURL parses a URL for [Dial]. Errors do not contain the URL, since it can include a token.
func ParseURL(rawURL string) (*url.URL, error) { return address.Parse(rawURL) }

// redact removes the query of a URL, which can include a token.
func redact(rawURL string) string {
	head, _, _ := strings.Cut(rawURL, "?")
	return head
}

// setupPath returns the path for a SETUP.
func setupPath(u *url.URL) string {
	if u.RawQuery == "" {
		return u.EscapedPath()
	}
	return u.EscapedPath() + "?" + u.RawQuery
}

// unixPath returns the path for a SETUP; the URL's path is that of the socket.
func unixPath(u *url.URL) string {
	query := u.Query()
	room := url.URL{Path: "/" + strings.TrimPrefix(query.Get("path"), "/")}
	query.Del("path")
	room.RawQuery = query.Encode()
	return setupPath(&room)
}
