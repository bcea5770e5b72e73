package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

var failurePage = newPageWith("failure", "", "")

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
//
// With the desk of the control API, it also serves the pages of accounts at /account, and those of [HandleWatch].
func Operator(name string, d Desk) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", operatorPages(name, d))
	if owned, ok := d.(accountDesk); ok {
		pages := ownerPages(name, owned)
		mux.Handle("/account", pages)
		mux.Handle("/account/", pages)
	}
	if titles, ok := d.(titleDesk); ok {
		handleWatch(mux, name, titles)
	}
	return mux
}

func operatorPages(name string, d Desk) http.Handler {
	o := &operator{name: name, root: "operator", desk: d}
	o.alerts, _ = d.(AlertDesk)
	o.maps, _ = d.(MapDesk)
	o.audit, _ = d.(AuditDesk)
	o.protect, _ = d.(ProtectDesk)
	o.usage, _ = d.(usageDesk)
	o.players, _ = d.(playerDesk)
	o.setup, _ = d.(setupDesk)
	o.live, _ = d.(liveDesk)
	mux := http.NewServeMux()
	if o.live != nil {
		o.handleStreams(mux)
	} else {
		mux.HandleFunc("GET /operator", o.showRelays(""))
	}
	mux.HandleFunc("GET /operator/relays", o.showRelays("relays"))
	if o.maps != nil {
		mux.HandleFunc("GET /operator/map", o.showMap)
	}
	if o.audit != nil {
		mux.HandleFunc("GET /operator/audit", o.showAudit)
	}
	if o.usage != nil {
		mux.HandleFunc("GET /operator/accounts", o.showAccounts)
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
	admits := func(r *http.Request) bool {
		_, key, _ := r.BasicAuth()
		return d.Admits(key)
	}
	return guard(admits, "operator key", "This page is for operators: give the operator key (ok_…) as the password.", http.NewCrossOriginProtection().Handler(mux))
}

// ownerPages serves the pages of streams to their accounts, which can only read there.
func ownerPages(name string, d accountDesk) http.Handler {
	mux := http.NewServeMux()
	(&operator{name: name, root: "account", live: d}).handleStreams(mux)
	admits := func(r *http.Request) bool { return d.IsAccount(r.Context()) }
	return guard(admits, "account key", "This page is for accounts: give your account key (ak_…) as the password.", mux)
}

// accountDesk is implemented by a [Desk] that can show an account its own streams.
type accountDesk interface {
	liveDesk
	// IsAccount reports whether a request came with the key of an account.
	IsAccount(ctx context.Context) bool
}

// operator serves the pages below one path.
type operator struct {
	name    string
	root    string      // that path, without slashes
	desk    Desk        // nil = the pages are for accounts
	live    liveDesk    // nil = there are no pages of streams
	alerts  AlertDesk   // nil = the desk has no such actions
	maps    MapDesk     // nil = there is no map
	audit   AuditDesk   // nil = there is no audit trail
	protect ProtectDesk // nil = streams have no switch
	usage   usageDesk   // nil = there are no pages of accounts
	players playerDesk  // nil = there is no page of players
	setup   setupDesk   // nil = streams cannot be set up
}

// guard asks those whom admits refuses for a kind of key.
func guard(admits func(*http.Request) bool, key, refusal string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !admits(r) {
			if r.Header.Get("X-Requested-With") == "" { // for the page's script browsers would wait for a password without asking for it
				w.Header().Set("WWW-Authenticate", `Basic realm="`+key+` as password", charset="UTF-8"`)
			}
			http.Error(w, refusal, http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (o *operator) forAccounts() bool { return o.desk == nil }

// acts reports whether the operator may take actions.
func (o *operator) acts(r *http.Request) bool {
	roles, limited := o.desk.(roleDesk)
	return !o.forAccounts() && (!limited || roles.MayOperate(r.Context()))
}

// act runs the action of a form, and redirects to the page that has the form.
func (o *operator) act(do func(context.Context, url.Values) error) http.HandlerFunc {
	return o.form(func(w http.ResponseWriter, r *http.Request) error {
		back := "relays"
		if o.live == nil || r.PostForm.Has("home") {
			back = "../operator"
		}
		return redirect(w, back, do(r.Context(), r.PostForm))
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
func (o *operator) form(handle func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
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
			failurePage.serveWithStatus(w, status, struct {
				heading
				Reason string
			}{o.heading(failurePage, "failure", nil), err.Error()})
		}
	}
}
