package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/handover"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/token"
)

// newAuth makes the authorizer of a configuration; nil where the program decides. It needs r.dials.
func (r *Relay) newAuth(cfg conf.Relay) (*auth.Authorizer, error) {
	if r.ownAuth != nil {
		return nil, nil
	}
	a := cfg.Access()
	a.Log, a.OnRefusal, a.ClusterToken, a.Tally = r.log, r.sessions.Refusals.Add, r.sharedToken, r.tally
	if cfg.Auth.ScopeFile != "" {
		a.ScopeFile = r.scopes.get
	}
	if r.dials != nil {
		a.Client = r.dials.HTTPClient()
	}
	return auth.New(a)
}

// useAuth puts an authorizer in force.
func (r *Relay) useAuth(a *auth.Authorizer) {
	r.authSince.Store(new(time.Now().Add(time.Second))) // first, and for a session that begins before the next line
	r.auth.Store(a)
}

// authorize decides what a session may do.
func (r *Relay) authorize(ctx context.Context, asked auth.Request) (auth.Grant, error) {
	if r.ownAuth == nil {
		g, err := r.auth.Load().Authorize(ctx, time.Now(), asked)
		if err == nil && r.scopes.separated(g.Stream, g.Root) {
			r.sessions.Refusals.Add(auth.CodePath)
			err = fmt.Errorf("%s is for %q, and %q belongs to another stream", g.Subject, g.Stream, g.Root)
			return auth.Grant{}, &auth.Refusal{Status: http.StatusUnauthorized, Code: auth.CodePath, Err: err}
		}
		return g, err
	}
	g, err := r.ownAuth(ctx, asked)
	if err == nil {
		g.Root = token.Clean(g.Root)
		return g, nil
	}
	no := &auth.Refusal{Status: http.StatusBadGateway, Code: auth.CodeUpstream, Err: err}
	if own, ok := errors.AsType[*auth.Refusal](err); ok {
		no = &auth.Refusal{Status: cmp.Or(own.Status, http.StatusUnauthorized), Code: cmp.Or(own.Code, auth.CodeRefused), Err: own.Err}
	}
	r.sessions.Refusals.Add(no.Code)
	return auth.Grant{}, no
}

// scopes holds the scope file in force.
type scopes struct {
	file    atomic.Pointer[source.Source[*token.ScopeFile]] // nil = none configured
	moved   chan struct{}                                   // receives when another file is in force
	applied *token.ScopeFile                                // to the open sessions and the cache; used only by keep
	origin  *moq.Origin

	memberRights rightsSignal // the replays that members may read
}

// openScopes reads a scope file; "" = none.
func openScopes(ctx context.Context, name string, log *slog.Logger) (*source.Source[*token.ScopeFile], error) {
	if name == "" {
		return nil, nil
	}
	file, err := source.New(source.Config[*token.ScopeFile]{
		Locations: []string{name}, Parse: source.One(token.ParseScopeFile), MaxBytes: token.MaxScopeFile, Log: log,
	})
	if err == nil {
		err = file.Load(ctx)
	}
	return file, err
}

func (s *scopes) put(file *source.Source[*token.ScopeFile]) {
	s.file.Store(file)
	select {
	case s.moved <- struct{}{}:
	default: // one is pending, and keep will find this file
	}
}

// get returns the last good content; nil = none configured.
func (s *scopes) get() *token.ScopeFile {
	if file := s.file.Load(); file != nil {
		return file.Get()
	}
	return nil
}

// keep watches the scope file until ctx ends, and applies each version to the open sessions.
func (s *scopes) keep(ctx context.Context, open *sessions.Table) error {
	for ctx.Err() == nil {
		s.follow(ctx, open)
	}
	return context.Cause(ctx)
}

// follow watches one file until another is in force.
func (s *scopes) follow(ctx context.Context, open *sessions.Table) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var changed <-chan struct{}
	file := s.file.Load()
	if file != nil {
		wg.Go(func() { file.Run(ctx) })
	}
	for {
		if file != nil {
			changed = file.Changed() // first, so that no change is missed
		}
		s.apply(open)
		select {
		case <-changed:
		case <-s.moved:
			return
		case <-ctx.Done():
			return
		}
	}
}

// apply holds open sessions, responses and the cache to the file in force.
func (s *scopes) apply(open *sessions.Table) {
	file := s.get()
	open.CloseTokens(s.closed)
	open.ApplyChanges(rights.Compare(s.applied, file))
	if !rights.SameForMembers(s.applied, file) {
		s.memberRights.raise()
	}
	handover.Flush(s.origin, s.applied, file)
	s.applied = file
}

// separated reports whether a path and one below it belong to different streams.
func (s *scopes) separated(upper, lower string) bool { return rights.Separated(s.get(), upper, lower) }

// closed reports whether the scope file has closed the token of a grant, or no longer has the key that signed it.
func (s *scopes) closed(g auth.Grant) bool { return g.ClosedBy(s.get()) }

// keepLease renews the lease of a session, and closes the session when the lease ends. stop ends that.
func keepLease(ctx context.Context, s *sessions.Session, e session.Engine, l *auth.Lease) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var keeping sync.WaitGroup
	keeping.Go(func() {
		moved := func(tier string) {
			s.Log.Info("tier changed", "tier", tier)
			s.MoveTo(tier)
		}
		if why := l.Follow(ctx, moved); why != "" {
			s.Log.Info("lease ended, closing session", "reason", string(why))
			e.Close(closeOf(why))
		}
	})
	return func() { cancel(); keeping.Wait() }
}

// closeOf says with which code and reason a session ends with its lease. Clients that were refused do not come back.
func closeOf(why auth.LeaseEnd) (session.SessionCode, string) {
	switch why {
	case auth.LeaseChanged: // what is left is granted to a new session
		return session.CodeNoError, sessions.RightsChanged
	case auth.LeaseInvalid, auth.LeaseUnreachable: // the service may be back by then
		return 64 + 502, auth.CodeUpstream
	}
	return session.CodeUnauthorized, string(why)
}

// endLease tells the service that let a session in that it is over, and what it came to.
func endLease(ctx context.Context, s *sessions.Session, l *auth.Lease, cause error) {
	if l != nil {
		stats := s.Conn.Stats()
		l.End(ctx, sessions.ReasonOf(cause), stats.BytesSent, stats.BytesReceived)
	}
}
