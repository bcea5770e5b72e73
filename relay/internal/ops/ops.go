// Package ops is what the operator of a relay sees: metrics, sessions, links and routes on the
// internal listener, the state that the agent reads at the admin port, and warnings about
// certificates that expire.
package ops

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/accounts"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// Relay gives access to the parts of a relay that are shown. It is an [admin.Relay].
type Relay struct {
	evidence.Source

	Config     func() *conf.Relay // in force
	Log        *slog.Logger
	Started    time.Time
	Draining   func() bool
	Sessions   *sessions.Table
	Accounts   *accounts.Table
	SessionLog *sessionlog.Writer // nil = none
	Origin     *moq.Origin
	Cluster    *cluster.Cluster
	Links      *cluster.Counters
	ScopeFile  func() *token.ScopeFile    // returns nil without one
	Addrs      func() map[string]net.Addr // of the listeners, by name
	Listeners  func() []*listener.Listener

	Certs, WebCerts, AdminCerts *certs.Store // of the listeners for QUIC, HTTPS and the admin port; nil = none
	Dials                       *certs.Client
	Tally                       *auth.Tally // of the service at auth.url
}

// Handle registers the pages of the internal listener, and begins to log switches of routes.
func (r *Relay) Handle(mux *http.ServeMux) {
	mux.Handle("GET /metrics", httpserve.Metrics(collector{r}, linkCollector{r, newLinkTotals()}, watchSwitches(r), r.Expiry()))
	mux.HandleFunc("GET /nodes", r.serveNodes)
	mux.HandleFunc("GET /routes", r.serveRoutes)
	mux.HandleFunc("GET /sessions", r.serveSessions)
	mux.HandleFunc("POST /sessions/revalidate", r.serveRevalidate)
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", serveProgramName)
	mux.Handle("GET /debug/pprof/mutex", new(mutexProfile))
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

// serveProgramName stands in for pprof.Cmdline, which would show the tokens in flags.
func serveProgramName(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprint(w, os.Args[0])
}

// writeWait is how long a client may take to read an answer.
const writeWait = 30 * time.Second

func writeJSON(w http.ResponseWriter, v any) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeWait))
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(v)
}
