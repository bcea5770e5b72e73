package relay

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/internal/accounts"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// serveIncoming serves a raw QUIC or WebTransport connection.
func (r *Relay) serveIncoming(ctx context.Context, in *transport.Incoming) {
	a := sessions.Arrival{Conn: in.Conn, Listener: "quic", ALPN: in.ALPN, Request: sessions.RequestOf(in.Transport, in.Conn.RemoteAddr(), in.TLS)}
	if in.URL != nil {
		a.Request.Path, a.Request.Query = in.URL.Path, in.URL.RawQuery
	}
	r.serveSession(ctx, a)
}

// serveSession takes a connection through all steps of a session: limits, SETUP, authorisation, a
// place, and serving until it ends.
//
// The steps before the wait have functions of their own, so that their variables are off the stack during it. They grow the
// stack to 16 kB, and Go halves it again only if less than a quarter is in use.
func (r *Relay) serveSession(ctx context.Context, a sessions.Arrival) {
	s, ok := r.sessions.Admit(a)
	if !ok {
		return
	}
	var (
		j     joining
		cause error
	)
	defer func() { endLease(ctx, s, j.grant.Lease, cause) }() // last: it may wait for the service
	defer s.End()
	if r.join(ctx, s, &a, &j) {
		cause = r.runSession(ctx, s, &j)
	}
}

// joining is what is known of a session before it is served.
type joining struct {
	engine session.Engine
	grant  auth.Grant
	setup  lite.Setup

	credential credential
	account    accounts.Client
	delivered  evidence.Delivered
}

// join fills in j, and reports whether the session has got a place.
func (r *Relay) join(ctx context.Context, s *sessions.Session, a *sessions.Arrival, j *joining) bool {
	e, err := r.handshake(ctx, *a, s.Log, j)
	if err != nil {
		r.sessions.Refusals.Add(sessions.RefusedSetup)
		s.Log.Debug("handshake", "err", err)
		return false
	}
	grant, setup, err := r.sessionGrant(ctx, a, e)
	if err != nil {
		s.Deny(e, err)
		return false
	}
	j.engine, j.grant, j.setup = e, grant, setup
	j.credential.init(r, s, a.Request, grant)
	return s.Seat(ctx, e, grant, setup.Role)
}

func (r *Relay) handshake(ctx context.Context, a sessions.Arrival, log *slog.Logger, j *joining) (session.Engine, error) {
	if d := r.cfg.Load().Listen.Timeout; d > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d)
		defer cancel()
	}
	setup := lite.Setup{Hop: r.origin.ID(), Metrics: true, Objects: true, Details: true}
	if a.Request.Transport != "websocket" {
		setup.Probe = lite.ProbeReport
	}
	return session.Open(ctx, a.Conn, a.ALPN, r.versions, session.Config{
		Server: true, Located: a.Request.Transport == "webtransport", Setup: setup, Tracks: true, Ranges: true,
		Limits: clientLimits(r.cfg.Load()), Log: log, Counters: &r.sessions.Tiers.Get("").Counters, Delivered: &j.delivered,
		Authority: &j.credential, Subscriptions: &j.account, OnJoin: j.account.OnJoin, IsLink: func() bool { return j.grant.Peer },
	})
}

// sessionGrant gets the grant of a session. A WebSocket keeps that from before its upgrade, unless its
// SETUP brings a path, a role or a token. It completes a.Request with what SETUP says.
func (r *Relay) sessionGrant(ctx context.Context, a *sessions.Arrival, e session.Engine) (g auth.Grant, setup lite.Setup, err error) {
	setup, err = e.PeerSetup(ctx)
	if err != nil {
		return g, setup, err
	}
	if a.Grant != nil && setup.Path == "" && setup.Role == lite.RoleBoth && e.Token() == "" {
		return *a.Grant, setup, nil
	}
	if a.Grant != nil {
		a.Grant.Lease.End(ctx, "dropped", 0, 0)
	}
	if setup.Path != "" { // it wins over the URL
		path, query, _ := strings.Cut(setup.Path, "?")
		if p, err := url.PathUnescape(path); err == nil {
			path = p
		}
		a.Request.Path = path
		if query != "" {
			a.Request.Query = query
		}
	}
	if query := withToken(a.Request.Query, e.Token()); query != a.Request.Query {
		a.Request.Query, a.Request.Token = query, e.Token()
	}
	a.Request.ALPN, a.Request.Local = a.ALPN, sessions.AddrPort(a.Conn.LocalAddr())
	switch setup.Role {
	case lite.RolePublisher:
		a.Request.Role = auth.Publisher
	case lite.RoleSubscriber:
		a.Request.Role = auth.Subscriber
	}
	g, err = r.authorize(ctx, a.Request)
	return g, setup, err
}

// withToken adds a token to a query without one.
func withToken(query, token string) string {
	if q, err := url.ParseQuery(query); token != "" && err == nil && !q.Has("jwt") {
		q.Set("jwt", token)
		return q.Encode()
	}
	return query
}

// runSession serves a session until it ends or its grant does, and returns why it ended.
func (r *Relay) runSession(ctx context.Context, s *sessions.Session, j *joining) error {
	e, g := j.engine, &j.grant
	if r.draining.Load() {
		r.goaway(ctx, e)
	}
	if g.Lease != nil {
		defer keepLease(ctx, s, e, g.Lease)()
	} else {
		defer j.credential.watch()()
	}
	access, leave, err := r.begin(s, j)
	if err != nil {
		return err
	}
	defer leave()
	defer r.limitAccount(s, &j.account)()
	if s.Status().Kind == sessionlog.Publisher && g.Public && !access.NoSubscribe {
		defer s.EndIdle(e)()
		access.Reads = s.Reads(e)
	}
	defer explainExactPaths(s, j, &access)()
	defer r.measureViewer(s, &j.delivered)()
	metered := r.usage.Session(s.Usage)
	err = e.Run(ctx, r.cluster.Restrict(access, s.ID, j.setup.Hop))
	metered.End(session.EndOf(err), sessions.ReasonOf(err))
	s.Log.Info("connection closed", "err", err, "dur", time.Since(s.Started).Round(time.Millisecond))
	return err
}

// begin logs a session that has a place, and returns what it may do. Unless it fails, call leave when the session has ended.
func (r *Relay) begin(s *sessions.Session, j *joining) (access session.Access, leave func(), err error) {
	e, g := j.engine, j.grant
	s.Log.Info("session accepted", "transport", s.Request.Transport, "proto", e.Protocol(),
		"tier", g.Tier, "root", g.Root, "subject", g.Subject)
	if r.scopes.closed(g) || r.closings.missed(s.Started, g) { // since it was authorised
		e.Close(session.CodeUnauthorized, string(token.Closed))
	}
	if leave, err = r.joinCluster(s, e, g, j.setup); err != nil {
		return access, nil, err
	}
	access = r.access(g, j.setup)
	access.Counting = &s.Counters
	if g.Stream != "" || j.credential.renewable() && !g.Peer { // no renewal changes the rights of a peer
		s.Confine(&access)
	}
	return access, leave, nil
}
