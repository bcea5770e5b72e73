package web

import (
	"context"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

var operatorPage = newPage("relays", "bill.css")

// maxForm bounds the body of an action, in bytes.
const maxForm = 4 << 10

// Token is a valid token. ID is not secret.
type Token struct {
	ID        string
	Scope     string // account
	Stream    string
	Namespace string // path of the broadcast below the scope; "" = not known yet
	Subject   string // seat of the viewer
	Publisher bool
	Nodes     []string // nodes with a session
	Expires   time.Time
}

// Search selects tokens: all, or those of an account (tn_…) or a stream.
type Search struct {
	Of    string
	After string // continue behind this id; "" = from the start
}

// Desk provides the data and actions of the operators' page.
type Desk interface {
	// Admits reports whether a key is an operator's, in constant time.
	Admits(key string) bool
	// Fleet is like StatusPage.Read.
	Fleet(now time.Time) (_ fleet.Overview, history map[string][]fleet.Sample, ok bool)
	// Tokens returns a page of tokens; more reports whether others follow.
	Tokens(ctx context.Context, s Search) (_ []Token, more bool, err error)
	// Cordon closes a node to new viewers, or opens it.
	Cordon(ctx context.Context, node string, on bool) error
	// Kick closes a token and ends its seat.
	Kick(ctx context.Context, token string) error
}

// AlertDesk is implemented by a [Desk] that can also act on alerts.
type AlertDesk interface {
	// Acknowledge stops the reminders of an alert, by the name of its subject.
	Acknowledge(ctx context.Context, name string) error
	// TestAlerts sends a test alert to every channel; the error says which did not take it.
	TestAlerts(ctx context.Context) error
}

// MapDesk is implemented by a [Desk] that also has the data for the map.
type MapDesk interface {
	// Streams returns the broadcasts with sessions, the most watched first, and the one with an id in any case. There may be
	// more of them.
	Streams(id string) []Stream
	// Accounts returns the names of accounts by scope, as far as they are known.
	Accounts(ctx context.Context) map[string]string
}

// ProtectDesk is implemented by a [Desk] that can also switch the protection of streams.
type ProtectDesk interface {
	// Protectable returns the streams to show a switch for, and the one with an id in any case.
	Protectable(id string) []Stream
	// Protect sets whether relays pull a stream over two routes.
	Protect(ctx context.Context, stream string, on bool) error
}

// roleDesk is implemented by a [Desk] of which some operators may only read.
type roleDesk interface {
	MayOperate(ctx context.Context) bool
}

// Operator serves the operators' page and its actions at /operator and below. It expects the operator key as the
// password of HTTP Basic authentication, with any user name, and accepts actions only from its own page.
func Operator(name string, d Desk) http.Handler {
	o := &operator{name: name, desk: d}
	o.alerts, _ = d.(AlertDesk)
	o.maps, _ = d.(MapDesk)
	o.audit, _ = d.(AuditDesk)
	o.protect, _ = d.(ProtectDesk)
	o.usage, _ = d.(usageDesk)
	o.players, _ = d.(playerDesk)
	o.setup, _ = d.(setupDesk)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /operator", o.show)
	if o.maps != nil {
		mux.HandleFunc("GET /operator/map", o.showMap)
	}
	if o.audit != nil {
		mux.HandleFunc("GET /operator/audit", o.showAudit)
	}
	if o.usage != nil {
		mux.HandleFunc("GET /operator/accounts", o.showAccounts)
		mux.HandleFunc("GET /operator/streams", o.showStreams)
	}
	if o.setup != nil {
		o.handleSetup(mux)
	}
	if o.players != nil {
		mux.HandleFunc("GET /operator/players", o.showPlayers)
	}
	mux.HandleFunc("POST /operator/cordon", o.act(func(ctx context.Context, f url.Values) error {
		return d.Cordon(ctx, f.Get("node"), f.Get("on") == "true")
	}))
	mux.HandleFunc("POST /operator/kick", o.act(func(ctx context.Context, f url.Values) error {
		return d.Kick(ctx, f.Get("token"))
	}))
	if o.alerts != nil {
		mux.HandleFunc("POST /operator/acknowledge", o.act(func(ctx context.Context, f url.Values) error {
			return o.alerts.Acknowledge(ctx, f.Get("name"))
		}))
		mux.HandleFunc("POST /operator/test-alert", o.act(func(ctx context.Context, _ url.Values) error { return o.alerts.TestAlerts(ctx) }))
	}
	if o.protect != nil {
		mux.HandleFunc("POST /operator/protect", o.act(func(ctx context.Context, f url.Values) error {
			return o.protect.Protect(ctx, f.Get("stream"), f.Get("on") == "true")
		}))
	}
	return o.guard(http.NewCrossOriginProtection().Handler(mux))
}

type operator struct {
	name    string
	desk    Desk
	alerts  AlertDesk   // nil = the desk has no such actions
	maps    MapDesk     // nil = there is no map
	audit   AuditDesk   // nil = there is no audit trail
	protect ProtectDesk // nil = streams have no switch
	usage   usageDesk   // nil = there are no pages of accounts and streams
	players playerDesk  // nil = there is no page of players
	setup   setupDesk   // nil = streams cannot be set up
}

func (o *operator) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, key, _ := r.BasicAuth(); !o.desk.Admits(key) {
			if r.Header.Get("X-Requested-With") == "" { // for the page's script browsers would wait for a password without asking for it
				w.Header().Set("WWW-Authenticate", `Basic realm="operator key as password", charset="UTF-8"`)
			}
			http.Error(w, "This page is for operators: give the operator key (ok_…) as the password.", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// operatorView is the data of the template.
type operatorView struct {
	frame
	Name string
	fleet.Overview
	accounts
	Mapped, Alerting bool // there is a map, and there are actions on alerts
	Acts             bool // the operator may take actions
	Detailed         bool // accounts and streams have pages
	history          map[string][]fleet.Sample
	Search           Search
	Viewers          []Token
	Streams          []Stream // with a switch for protection
	ViewersFail      bool
	Next             template.URL // URL of the next page of tokens; "" = none
}

func (v operatorView) Tone() fleet.NodeStatus            { return overviewTone(v.Overview) }
func (v operatorView) Figures(n fleet.NodeBrief) figures { return newFigures(v.At, n, v.history[n.ID]) }
func (v operatorView) Subject(a fleet.Alert) string      { return subject(a, v.accounts) }
func (v operatorView) Sent() []sentAlert                 { return newSentAlerts(v.Overview) }
func (v operatorView) Bill() *linkBill                   { return newLinkBill(v.Overview) }
func (v operatorView) Recovered(a fleet.Alert) string    { return recovered(v.Overview, a) }

func (o *operator) show(w http.ResponseWriter, r *http.Request) {
	v := operatorView{frame: operatorPage.frameWith(o.nav("")), Name: o.name, Mapped: o.maps != nil, Detailed: o.usage != nil}
	v.Acts = o.acts(r)
	v.Alerting = v.Acts && o.alerts != nil
	if o.maps != nil {
		v.accounts = o.maps.Accounts(r.Context())
	}
	v.Search = Search{Of: strings.TrimSpace(r.FormValue("of")), After: r.FormValue("after")}
	var ok bool
	if v.Overview, v.history, ok = o.desk.Fleet(time.Now()); !ok {
		http.Error(w, "There is no fleet to show: this control API has no fleet file (fleet_file).", http.StatusNotFound)
		return
	}
	if o.protect != nil {
		v.Streams = o.protect.Protectable(v.Search.Of)
	}
	tokens, more, err := o.desk.Tokens(r.Context(), v.Search)
	v.ViewersFail = err != nil
	if more && len(tokens) > 0 {
		v.Next = template.URL("operator?" + url.Values{"of": {v.Search.Of}, "after": {tokens[len(tokens)-1].ID}}.Encode())
	}
	v.Viewers = slices.SortedStableFunc(slices.Values(tokens), connectedFirst)
	operatorPage.serve(w, v)
}

func connectedFirst(a, b Token) int { return min(len(b.Nodes), 1) - min(len(a.Nodes), 1) }

// acts reports whether the operator may take actions.
func (o *operator) acts(r *http.Request) bool {
	roles, limited := o.desk.(roleDesk)
	return !limited || roles.MayOperate(r.Context())
}

// act runs the action of a form and redirects to the page.
func (o *operator) act(do func(context.Context, url.Values) error) http.HandlerFunc {
	return form(func(w http.ResponseWriter, r *http.Request) error {
		return redirect(w, "../operator", do(r.Context(), r.PostForm))
	})
}

// redirect sends the browser to a relative address, unless an action has failed. It returns the failure.
func redirect(w http.ResponseWriter, to string, failure error) error {
	if failure == nil {
		w.Header().Set("Location", to)
		w.WriteHeader(http.StatusSeeOther)
	}
	return failure
}

// isText reports whether all values of a form can be stored.
func isText(f url.Values) bool {
	for _, values := range f {
		if all := strings.Join(values, " "); !utf8.ValidString(all) || strings.ContainsRune(all, 0) {
			return false
		}
	}
	return true
}

// form reads a form for a handler, and answers for it if it fails.
func form(handle func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		if err := r.ParseForm(); err != nil || !isText(r.PostForm) {
			http.Error(w, "This is no form of the page.", http.StatusBadRequest)
			return
		}
		if err := handle(w, r); err != nil {
			status := http.StatusConflict
			var refusal interface{ GetStatus() int }
			if errors.As(err, &refusal) && refusal.GetStatus() == http.StatusForbidden {
				status = http.StatusForbidden
			}
			http.Error(w, "That did not work: "+err.Error(), status)
		}
	}
}
