package websocket

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
)

// DialOptions configures Dial.
type DialOptions struct {
	// ALPNs are the ALPNs of the offered MoQ versions, best first.
	ALPNs []string
	// TLS is for wss URLs. Nil trusts the system's certificate authorities.
	TLS *tls.Config
	// DialContext opens the TCP connection. Nil uses net.Dialer.
	DialContext func(ctx context.Context, network, address string) (net.Conn, error)
	// Conn configures the connection. Dial sets Version, Client and the addresses.
	Conn qmux.Config
}

// StatusError means that the server refused the upgrade.
type StatusError struct {
	Status int    // HTTP status
	Reason string // a word such as "token-expired" from a relay; "" = none
}

func (e *StatusError) Error() string {
	if e.Reason != "" {
		return fmt.Sprintf("server refused the upgrade: %d %s (%s)", e.Status, http.StatusText(e.Status), e.Reason)
	}
	return fmt.Sprintf("server refused the upgrade: %d %s", e.Status, http.StatusText(e.Status))
}

// Dial opens a WebSocket to a ws or wss URL and sends header with the request. The caller calls Run
// of the connection. ctx only limits the handshake. Redirects are not followed. If the server
// refuses, the error is a *StatusError. Errors do not contain the URL's query.
func Dial(ctx context.Context, rawURL string, header http.Header, opts DialOptions) (*qmux.Conn, Negotiated, error) {
	u, err := url.Parse(text.Trim(rawURL))
	if err != nil {
		return nil, Negotiated{}, fmt.Errorf("parse WebSocket URL: %w", withoutURL(err))
	}
	if u.Scheme != "ws" && u.Scheme != "wss" {
		return nil, Negotiated{}, fmt.Errorf("dial %s: scheme %q is not ws or wss", u.Host, u.Scheme)
	}
	conn, agreed, err := dial(ctx, u, header, opts)
	if err != nil {
		return nil, Negotiated{}, fmt.Errorf("dial %s://%s: %w", u.Scheme, u.Host, withoutURL(err))
	}
	return conn, agreed, nil
}

var reasonForm = regexp.MustCompile(`^[a-z][a-z0-9-]{0,40}\n?$`)

// reasonOf returns the reason of a refusal, if that is a single word. Other servers send pages.
func reasonOf(body io.Reader) string {
	said, err := io.ReadAll(io.LimitReader(body, 64))
	if err != nil || !reasonForm.Match(said) {
		return ""
	}
	return strings.TrimSpace(string(said))
}

func dial(ctx context.Context, u *url.URL, header http.Header, opts DialOptions) (*qmux.Conn, Negotiated, error) {
	d := &dialer{dial: opts.DialContext}
	transport := d.transport(opts.TLS)
	defer transport.CloseIdleConnections()
	p := new(pipe)
	ws, resp, err := websocket.Dial(ctx, u.String(), &websocket.DialOptions{
		HTTPClient:     &http.Client{Transport: transport, CheckRedirect: noRedirect},
		HTTPHeader:     header,
		Subprotocols:   offered(opts.ALPNs),
		OnPingReceived: p.onPing,
		OnPongReceived: p.onPong,
	})
	if err != nil {
		if resp != nil && resp.StatusCode != http.StatusSwitchingProtocols {
			return nil, Negotiated{}, &StatusError{Status: resp.StatusCode, Reason: reasonOf(resp.Body)}
		}
		return nil, Negotiated{}, err
	}
	if ws.Subprotocol() == "" {
		_ = ws.CloseNow()
		return nil, Negotiated{}, ErrNoSubprotocol
	}
	agreed, version, ok := parse(ws.Subprotocol())
	if !ok {
		_ = ws.CloseNow()
		return nil, Negotiated{}, fmt.Errorf("server chose sub-protocol %q", ws.Subprotocol())
	}
	cfg := opts.Conn
	cfg.Version, cfg.Client = version, true
	return p.open(ws, d.socket, d.direct || u.Scheme == "ws", cfg), agreed, nil
}

func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// withoutURL removes the URL, which can include a token, from an error.
func withoutURL(err error) error {
	if ue, ok := errors.AsType[*url.Error](err); ok {
		return ue.Err
	}
	return err
}

// dialer opens the TCP connection of a WebSocket and keeps it.
type dialer struct {
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
	tls    *tls.Config
	socket net.Conn
	direct bool // socket has TLS in it
}

func (d *dialer) transport(conf *tls.Config) *http.Transport {
	if conf == nil {
		conf = new(tls.Config)
	}
	d.tls = conf.Clone()
	d.tls.NextProtos = []string{"http/1.1"}
	return &http.Transport{
		TLSClientConfig:     d.tls, // behind a proxy; else dialTLS has it
		TLSHandshakeTimeout: handshakeTime,
		DialContext:         d.dialContext,
		DialTLSContext:      d.dialTLS,
		Proxy:               http.ProxyFromEnvironment,
	}
}

// handshakeTime is how long TLS may take.
const handshakeTime = 10 * time.Second

// dialTLS makes the connection of a wss URL, so that the pipe has what the WebSocket writes to.
func (d *dialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	below, err := d.dialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conf := d.tls
	if conf.ServerName == "" {
		conf = conf.Clone()
		conf.ServerName, _, _ = net.SplitHostPort(address)
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	secure := tls.Client(below, conf)
	if err := secure.HandshakeContext(ctx); err != nil {
		below.Close()
		return nil, err
	}
	d.socket, d.direct = secure, true
	return secure, nil
}

func (d *dialer) dialContext(ctx context.Context, network, address string) (net.Conn, error) {
	dial := d.dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	socket, err := dial(ctx, network, address)
	d.socket = socket
	return socket, err
}
