package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/web"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// pages registers the HTML pages.
func (s *Server) pages(mux *http.ServeMux) {
	g := s.gate
	status := func(now time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
		v, ok := s.tracker.Status(now)
		return v, s.tracker.History(), ok
	}
	mux.Handle("GET /status", g.limited(web.StatusPage{Name: s.cfg.StatusName, Read: status}.Shared()))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "status") // relative, because a proxy may serve this below another path
		w.WriteHeader(http.StatusFound)
	})
	live := &livePages{store: s.store, docs: s.docs, addresses: s.streams.addresses, copies: s.relays.copies, answers: s.answers}
	pages := web.Operator(s.cfg.StatusName, &streamDesk{desk: s.desk, livePages: live, gate: g, viewers: s.viewers, recordings: s.recordings, started: now()})
	mux.Handle("GET /watch/{id}", pages)
	mux.Handle("GET /watch/{id}/title", g.limited(pages))
	mux.Handle("GET /play/bundle/{file}", pages)
	for root, handler := range map[string]http.Handler{"/operator": g.signedIn(pages), "/account": g.accountSignedIn(pages)} {
		mux.Handle(root, g.limited(handler))
		mux.Handle(root+"/", g.limited(handler))
	}
}

// limited applies the rate limit of calls without a key.
func (s gate) limited(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.limiter.Allow(s.proxies.Client(r), time.Now()) {
			s.limitedCalls.Inc()
			w.Header().Set("Retry-After", "1")
			http.Error(w, errTooMany.Error(), http.StatusTooManyRequests)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// signedIn lets the actions of the operator's page know who takes them.
func (s gate) signedIn(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := r.BasicAuth()
		if o, ok := s.operators.Find(key); ok {
			c := caller{operator: o, request: &request{from: s.proxies.Client(r).String()}}
			r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
		}
		next.ServeHTTP(w, r)
	})
}

// accountSignedIn lets the pages of accounts know whose key came with a request. A page counts as a call of that account.
func (s gate) accountSignedIn(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := r.BasicAuth()
		c, err := s.account(r.Context(), key)
		if errors.Is(err, access.ErrDenied) {
			next.ServeHTTP(w, r) // which asks for the key
			return
		}
		var leave func()
		if err == nil {
			httpserve.Claim(r, c.scope)
			err = s.limits.AllowCall(c.scope, false)
		}
		if err == nil {
			leave, err = s.limits.Enter(r.Context(), c.scope)
		}
		if err != nil {
			p := s.explain(err)
			maps.Copy(w.Header(), p.GetHeaders())
			http.Error(w, p.Error(), p.Status)
			return
		}
		defer leave()
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, c)))
	})
}

// desk implements the operator's pages, mostly by calling the handlers of the API.
type desk struct {
	*accountPages
	auditTrail
	playbackAPI
	relays  fleetAPI
	tokens  tokenAPI
	streams streamAPI
	costs   costAPI

	docs        *agentdocs.Cache
	tracker     *tracker.Tracker
	operators   *access.Operators
	explain     func(error) *Problem
	recentCosts *recentCosts
}

func (d desk) Admits(key string) bool { _, ok := d.operators.Find(key); return ok }

func (d desk) MayOperate(ctx context.Context) bool {
	return callerOf(ctx).operator.Role.Includes(Operate)
}

func (d desk) Fleet(now time.Time) (v fleet.Overview, history map[string][]fleet.Sample, ok bool) {
	v, ok = d.relays.fleetOverview(now)
	return v, d.tracker.History(), ok
}

func (d desk) Acknowledge(ctx context.Context, name string) error {
	return d.does(ctx, "acknowledge", "fleet/alerts/"+name, func(ctx context.Context) (err error) {
		_, err = d.relays.acknowledge(ctx, &ackRequest{name})
		return err
	})
}

// TestAlerts fails if a channel did not take the alert.
func (d desk) TestAlerts(ctx context.Context) error {
	var out *channelTest
	err := d.does(ctx, "test-alert", "fleet/alerts/test", func(ctx context.Context) (err error) {
		out, err = d.relays.testAlert(ctx, nil)
		return err
	})
	if err != nil {
		return err
	}
	for _, c := range out.Body.Channels {
		if c.Error != "" {
			err = errors.Join(err, fmt.Errorf("channel %s: %s", c.Name, c.Error))
		}
	}
	return err
}

func (d desk) Tokens(ctx context.Context, q web.Search) (_ []web.Token, more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	var filter tokenFilter
	filter.After = q.After
	if strings.HasPrefix(q.Of, "st_") {
		filter.Stream = q.Of
	} else {
		filter.Scope = q.Of
	}
	list, err := d.tokens.listTokens(ctx, &filter)
	if err != nil {
		return nil, false, d.explain(err)
	}
	all := make([]web.Token, len(list.Body.Tokens))
	for i, t := range list.Body.Tokens {
		all[i] = web.Token{ID: t.ID, Scope: t.Scope, Stream: t.Stream, Namespace: t.Namespace, Subject: t.Subject, Publisher: t.Publisher, Nodes: t.Nodes, Expires: t.Expires}
	}
	return all, list.Body.Next != "", nil
}

func (d desk) Cordon(ctx context.Context, node string, on bool) error {
	in := &cordonRequest{Node: node, Body: &cordonBody{On: &on}}
	return d.does(ctx, "cordon", fmt.Sprintf("fleet/%s/cordon?on=%v", node, on), func(ctx context.Context) (err error) {
		_, err = d.relays.cordon(ctx, in)
		return err
	})
}

func (d desk) Kick(ctx context.Context, token string) error {
	return d.does(ctx, "kick", "tokens/"+token, func(ctx context.Context) (err error) {
		_, err = d.tokens.kick(ctx, &tokenPath{token})
		return err
	})
}

// does runs an action like a call of the API, for those who may operate.
func (d desk) does(ctx context.Context, call, target string, action func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if o := callerOf(ctx).operator; !o.Role.Includes(Operate) {
		return errRole(o, Operate)
	}
	about(ctx, target)
	if err := d.recorded(ctx, call, action); err != nil {
		return d.explain(err)
	}
	return nil
}
