package sessions

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// Arrival is a connection that has not sent its SETUP yet.
type Arrival struct {
	Conn     session.Conn
	Listener string // quic, http, https, tls, tcp or unix
	ALPN     string // names the protocol version
	Request  auth.Request
	Grant    *auth.Grant // from before a WebSocket upgrade; nil for others
}

// RequestOf returns what is known of a client when its connection is open.
func RequestOf(transport string, remote net.Addr, state tls.ConnectionState) auth.Request {
	r := auth.Request{Transport: transport, Remote: AddrPort(remote), ServerName: state.ServerName}
	if len(state.VerifiedChains) > 0 {
		r.Certificate = state.VerifiedChains[0][0]
	}
	return r
}

// AddrPort returns a UDP or TCP address, or the zero value.
func AddrPort(a net.Addr) netip.AddrPort {
	if a, ok := a.(interface{ AddrPort() netip.AddrPort }); ok {
		return netip.AddrPortFrom(a.AddrPort().Addr().Unmap(), a.AddrPort().Port())
	}
	return netip.AddrPort{}
}

// onlyWebSocketFor is how long all new sessions may use WebSocket before we suspect that UDP
// does not reach the relay.
const onlyWebSocketFor = 10 * time.Minute

// Ingress is a listener with a transport that it accepts.
type Ingress struct{ Listener, Transport string }

// Arrivals records when the last session came in over each ingress, and notices when none uses
// UDP.
type Arrivals struct {
	mu     sync.Mutex            // guards what follows
	last   map[Ingress]time.Time // zero = none yet
	since  time.Time             // of the first WebSocket after the last session over UDP; zero = none
	warned bool                  // of that
}

// newArrivals lists every configured ingress, so that its metric exists from the start.
func newArrivals(cfg *conf.Relay) *Arrivals {
	a := &Arrivals{last: make(map[Ingress]time.Time)}
	for over, open := range map[Ingress]bool{
		{"quic", "quic"}:         cfg.Listen.Bind != "",
		{"quic", "webtransport"}: cfg.Listen.Bind != "",
		{"http", "websocket"}:    cfg.Web.HTTP.Listen != "",
		{"https", "websocket"}:   cfg.Web.HTTPS.Listen != "",
		{"tls", "tls"}:           cfg.Listen.TCP.TLS != "",
		{"tcp", "tcp"}:           cfg.Listen.TCP.Bind != "",
		{"unix", "unix"}:         cfg.Listen.Unix.Bind != "",
	} {
		if open {
			a.last[over] = time.Time{}
		}
	}
	return a
}

// record records a new connection, whether it is admitted or not.
func (a *Arrivals) record(now time.Time, over Ingress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last[over] = now
	switch {
	case over.Listener == "tls" || over.Listener == "tcp" || over.Listener == "unix":
	case over.Transport != "websocket":
		a.since, a.warned = time.Time{}, false
	case a.since.IsZero():
		a.since = now
	}
}

// onlyWebSocket reports that all sessions for onlyWebSocketFor have used WebSocket. After
// that it returns false until a session has used UDP.
func (a *Arrivals) onlyWebSocket(now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.warned || a.since.IsZero() || now.Sub(a.since) < onlyWebSocketFor {
		return false
	}
	a.warned = true
	return true
}

// Last returns the Unix time of the last session over each ingress; 0 = none yet.
func (a *Arrivals) Last() map[Ingress]float64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	seconds := make(map[Ingress]float64, len(a.last))
	for over, at := range a.last {
		if seconds[over] = 0; !at.IsZero() {
			seconds[over] = float64(at.Unix())
		}
	}
	return seconds
}

// Watch warns if UDP does not seem to reach addr, until ctx ends. overUDP reports whether any open
// session uses UDP: that proves the opposite.
func (a *Arrivals) Watch(ctx context.Context, log *slog.Logger, addr string, overUDP func() bool) error {
	for now := range timing.Ticks(ctx, time.Minute) {
		if !overUDP() && a.onlyWebSocket(now) {
			log.Warn("only WebSocket sessions come in: does UDP reach this address?", "addr", addr, "dur", onlyWebSocketFor)
		}
	}
	return nil
}
