// Package websocket carries qmux over WebSocket, for peers that cannot use QUIC.
//
// [Accept] upgrades an HTTP request and [Dial] sends one. Both return a [qmux.Conn] once the
// sub-protocol is negotiated. Its Run, which the caller must call even after Close, transfers the
// data, keeps the WebSocket alive (a ping every 5 s; it ends after 30 s without a frame) and
// releases the socket.
//
// The end of a session is sent as a qmux close frame and then in the WebSocket close frame: 1000
// for code 0, 4000+code for other codes below 1000, 1011 for the rest, and 1002 if the peer
// violated qmux.
package websocket

import (
	"bufio"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/coder/websocket"

	"github.com/moqmesh/moqmesh/moq/transport/qmux"
)

// ErrNoSubprotocol: the peers have no sub-protocol in common.
var ErrNoSubprotocol = errors.New("no supported subprotocol offered")

// AcceptOptions configures Accept.
type AcceptOptions struct {
	// ALPNs are the ALPNs of the accepted MoQ versions, best first. The server's order decides.
	ALPNs []string
	// Origins are host patterns (path.Match) for pages that may connect. The request's own host
	// always may. Empty means any origin.
	Origins []string
	// Conn configures the connection. Accept sets Version, Client and the addresses.
	Conn qmux.Config
	// Logger logs refused sub-protocols; nil logs nothing.
	Logger *slog.Logger
}

// Accept upgrades a request and returns the connection. The caller calls its Run. If Accept fails,
// it has written the response. Clients that offer only unknown sub-protocols get 400 and
// ErrNoSubprotocol; those that offer none get the legacy framing. Check the client's rights before.
func Accept(w http.ResponseWriter, r *http.Request, opts AcceptOptions) (*qmux.Conn, Negotiated, error) {
	chosen, err := choose(r, opts)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return nil, Negotiated{}, err
	}
	agreed, version, _ := parse(chosen) // ours, so it parses
	hijack := &hijacker{ResponseWriter: w}
	p := new(pipe)
	wsOpts := &websocket.AcceptOptions{
		InsecureSkipVerify: len(opts.Origins) == 0,
		OriginPatterns:     opts.Origins,
		OnPingReceived:     p.onPing,
		OnPongReceived:     p.onPong,
	}
	if chosen != "" {
		wsOpts.Subprotocols = []string{chosen}
	}
	ws, err := websocket.Accept(hijack, r, wsOpts)
	if err != nil {
		return nil, Negotiated{}, fmt.Errorf("upgrade to WebSocket: %w", err)
	}
	cfg := opts.Conn
	cfg.Version, cfg.Client = version, false
	return p.open(ws, hijack.socket, true, cfg), agreed, nil
}

// choose selects the sub-protocol; empty if the client offered none.
func choose(r *http.Request, opts AcceptOptions) (string, error) {
	offers := requested(r.Header)
	if len(offers) == 0 {
		return "", nil
	}
	chosen, ok := pick(acceptable(opts.ALPNs), offers)
	if ok {
		return chosen, nil
	}
	if opts.Logger != nil {
		opts.Logger.Warn("rejecting WebSocket upgrade: no supported subprotocol offered", "peer", r.RemoteAddr)
	}
	return "", ErrNoSubprotocol
}

// hijacker keeps the socket that the upgrade takes over.
type hijacker struct {
	http.ResponseWriter
	socket net.Conn
}

// Hijack implements [http.Hijacker].
func (h *hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	socket, rw, err := http.NewResponseController(h.ResponseWriter).Hijack()
	h.socket = socket
	return socket, rw, err
}
