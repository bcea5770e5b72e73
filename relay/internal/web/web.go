// Package web is the public HTTP side of a relay: what clients read without a session, and the way in
// for WebSocket sessions.
package web

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

// Relay is the relay behind the handlers.
type Relay struct {
	Config    func() *conf.Relay // in force
	Log       *slog.Logger
	Versions  protocol.Versions // that WebSockets may speak
	Draining  func() bool
	Ready     func() bool
	QUIC      net.Addr     // of the listener; nil = none
	Certs     *certs.Store // likewise
	Authorize func(context.Context, auth.Request) (auth.Grant, error)
	Closed    func(auth.Grant) bool // whether its token has been closed since
	Origin    *moq.Origin
	Sessions  *sessions.Table
	Usage     *usage.Meter // nil = none

	// Serve serves a WebSocket session to its end. Handlers counts the requests that may call it.
	Serve    func(context.Context, sessions.Arrival)
	Handlers *sync.WaitGroup
}

// Handler returns the routes of web.http and web.https.
func (r *Relay) Handler() http.Handler {
	mux := http.NewServeMux()
	r.HandleHealth(mux)
	mux.HandleFunc("GET /certificate.sha256", r.serveCertificates)
	mux.HandleFunc("GET /certificates.json", r.serveCertificates)
	mux.HandleFunc("GET /announced", r.serveAnnounced)
	mux.HandleFunc("GET /announced/{prefix...}", r.serveAnnounced)
	mux.HandleFunc("GET /fetch", r.serveFetch) // or the mux redirects, out of the path of a proxy
	mux.HandleFunc("GET /fetch/{path...}", r.serveFetch)
	mux.HandleFunc("/", r.serveOther)
	return withCORS(mux)
}

// withCORS lets pages of any origin read the answers, and answers preflights.
func withCORS(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		if r.Method != http.MethodOptions {
			h.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Methods", "GET")
		if want := r.Header.Get("Access-Control-Request-Headers"); want != "" {
			w.Header().Set("Access-Control-Allow-Headers", want)
		}
		w.WriteHeader(http.StatusOK)
	})
}

// HandleHealth registers what load balancers ask.
func (r *Relay) HandleHealth(mux *http.ServeMux) {
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { text(w, http.StatusOK, "ok\n") })
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) {
		switch {
		case r.Draining():
			text(w, http.StatusServiceUnavailable, "draining\n")
		case !r.Ready():
			text(w, http.StatusServiceUnavailable, "starting\n")
		default:
			text(w, http.StatusOK, "ready\n")
		}
	})
}

// text answers with plain text. A client that does not read it within fetchWait is cut off.
func text(w http.ResponseWriter, status int, body string) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(fetchWait))
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	w.Write([]byte(body))
}

// serveCertificates shows the certificates of the QUIC listener, to clients that pin them.
func (r *Relay) serveCertificates(w http.ResponseWriter, req *http.Request) {
	if r.Certs == nil {
		text(w, http.StatusNotFound, "no certificate\n")
		return
	}
	w.Header().Set("Cache-Control", "no-cache")
	if req.URL.Path == "/certificate.sha256" {
		text(w, http.StatusOK, r.Certs.SHA256())
		return
	}
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(fetchWait))
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(r.Certs.Listing())
}

// requestOf is the request for authorisation of an HTTP request.
func (r *Relay) requestOf(req *http.Request, path, transport string) auth.Request {
	var state tls.ConnectionState
	if req.TLS != nil {
		state = *req.TLS
	}
	a := sessions.RequestOf(transport, nil, state)
	a.Path, a.Query, a.ServerName = path, req.URL.RawQuery, hostName(req.Host)
	var proxied bool
	if a.Remote, proxied = r.clientOf(req); proxied {
		a.Certificate = nil // it is the proxy's
		a.Proxy = r.proxies().Trusts(a.Remote.Addr())
	}
	return a
}

func hostName(host string) string {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	return strings.ToLower(host)
}

// authorise authorises an HTTP request, or answers it with the refusal.
func (r *Relay) authorise(w http.ResponseWriter, req *http.Request, path, transport string) (auth.Grant, bool) {
	asked := r.requestOf(req, path, transport)
	decided, ok := r.Sessions.Requests.Begin(asked.Remote.Addr())
	if !ok {
		r.tryLater(w, sessions.RefusedPending)
		return auth.Grant{}, false
	}
	g, err := r.Authorize(req.Context(), asked)
	decided()
	if err == nil {
		httpserve.Claim(req, g.Scope)
		return g, true
	}
	status, code := http.StatusInternalServerError, "error"
	if refusal, ok := errors.AsType[*auth.Refusal](err); ok {
		status, code = refusal.Status, refusal.Code
		r.Sessions.Refusals.Log(r.Log, "request refused", refusal)
	}
	text(w, status, code+"\n")
	return g, false
}

// tryLater refuses a request for want of room.
func (r *Relay) tryLater(w http.ResponseWriter, reason string) {
	r.Sessions.Refusals.Add(reason)
	r.unavailable(w, reason)
}

// unavailable is tryLater for a refusal that is counted already.
func (r *Relay) unavailable(w http.ResponseWriter, reason string) {
	w.Header().Set("Retry-After", strconv.FormatUint(r.Config().Admission.RetryMS/1000+1, 10))
	text(w, http.StatusServiceUnavailable, reason+"\n")
}

// serveAnnounced lists what is announced below a prefix, now.
func (r *Relay) serveAnnounced(w http.ResponseWriter, req *http.Request) {
	prefix, err := wire.ParsePath(req.PathValue("prefix"))
	if err != nil {
		text(w, http.StatusBadRequest, "malformed prefix\n")
		return
	}
	g, ok := r.authorise(w, req, prefix, "http")
	if !ok {
		return
	}
	read := r.beginRead(w, req, g)
	defer read.end()
	reader := moq.Reader{Hidden: g.Peer, Allow: func(path string) bool { return readable(g, path) }}
	names := r.Origin.Paths(g.Root, reader)
	for i, path := range names {
		names[i], _ = wire.TrimPathPrefix(path, g.Root)
	}
	text(read, http.StatusOK, strings.Join(names, "\n"))
}

// readable reports whether a grant allows reading a path. Reserved paths are for peers only.
func readable(g auth.Grant, path string) bool {
	rel, ok := wire.TrimPathPrefix(path, g.Root)
	return ok && g.MaySubscribe(rel) && (g.Peer || !wire.HasPathPrefix(path, peers.Reserved))
}

// landing answers requests for nothing in particular.
const landing = `<!doctype html><html lang="en"><meta charset="utf-8"><title>moqmesh relay</title>
<p>This is a <strong>moqmesh</strong> Media over QUIC relay. Sessions connect here over WebTransport, QUIC or WebSocket;
<code>/health</code> and <code>/announced</code> answer plain requests.</p></html>
`

// serveOther upgrades WebSockets, and shows pages to browsers.
func (r *Relay) serveOther(w http.ResponseWriter, req *http.Request) {
	if r.Config().Web.WS && strings.EqualFold(req.Header.Get("Upgrade"), "websocket") {
		r.serveWebSocket(w, req)
		return
	}
	if r.Config().Web.Page && r.servePage(w, req) {
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(http.StatusNotFound)
	w.Write([]byte(landing))
}

// serveWebSocket authorises, upgrades and serves a session.
func (r *Relay) serveWebSocket(w http.ResponseWriter, req *http.Request) {
	r.Handlers.Add(1)
	defer r.Handlers.Done()
	if client, proxied := r.clientOf(req); proxied && r.Sessions.Flooded(net.TCPAddrFromAddrPort(client)) {
		r.unavailable(w, sessions.RefusedFlood)
		return
	}
	g, ok := r.authorise(w, req, req.URL.Path, "websocket")
	if !ok {
		return
	}
	defer g.Lease.End(req.Context(), "dropped", 0, 0) // unless its session has done it
	conn, agreed, err := websocket.Accept(w, req, websocket.AcceptOptions{
		ALPNs: r.Versions.ALPNs(), Logger: r.Log, Conn: qmux.Config{QueueBytes: int(r.Config().Limits.QueuePerSession)},
	})
	if err != nil {
		return
	}
	moved := make(chan struct{})
	go func() {
		defer close(moved)
		conn.Run(context.WithoutCancel(req.Context())) // until the session has ended and its close is flushed
	}()
	listener := "http"
	if req.TLS != nil {
		listener = "https"
	}
	r.Serve(req.Context(), sessions.Arrival{
		Conn: conn, Listener: listener, ALPN: agreed.ALPN, Request: r.requestOf(req, req.URL.Path, "websocket"), Grant: &g,
	})
	<-moved
}
