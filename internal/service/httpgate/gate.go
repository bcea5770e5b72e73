// Package httpgate authorises and meters the HTTP requests of a service beside a relay. It accepts the tokens that the relay
// accepts, and writes a session log that the relay's agent can upload.
package httpgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

const (
	// A signature costs more than the rest of a request, so a token is verified once in this time for each path. A key that is
	// removed from auth.key works that much longer. Expiry and the scope file are checked at each request.
	reverify = 5 * time.Second
	// maxCached bounds the bytes of the tokens and paths whose grants are kept.
	maxCached = 16 << 20
)

// Gate decides about requests, and meters their responses. It is safe for concurrent use.
type Gate struct {
	log        *slog.Logger
	refusals   throttle.Lines
	authorizer *auth.Authorizer                 // nil = nobody gets in
	scopes     *source.Source[*token.ScopeFile] // nil = none
	records    *sessionlog.Writer               // nil = none
	meter      *usage.Meter                     // nil = none
	addresses  bool
	sent       atomic.Uint64
	exhausted  atomic.Pointer[map[string]bool] // see SetExhausted

	mu     sync.Mutex // guards the cache, which is emptied every reverify
	grants map[question]auth.Grant
	bytes  int
	since  time.Time
}

type question struct{ token, path string }

// New reads the keys and the scope file of valid settings, and opens the session log.
func New(ctx context.Context, a Auth, l SessionLog, log *slog.Logger) (*Gate, error) {
	g := &Gate{log: log, refusals: throttle.Lines{Every: time.Minute}, addresses: l.Addresses, grants: make(map[question]auth.Grant)}
	var err error
	if a.ScopeFile != "" {
		g.scopes, err = source.New(source.Config[*token.ScopeFile]{
			Locations: []string{a.ScopeFile}, Parse: source.One(token.ParseScopeFile), MaxBytes: token.MaxScopeFile, Log: log,
		})
		if err == nil {
			if err = g.scopes.Load(ctx); err != nil && a.managed {
				_, err = os.Stat(filepath.Dir(a.ScopeFile))
			}
		}
		if err != nil {
			return nil, fmt.Errorf("auth.scope_file: %w", err)
		}
	}
	if !a.Empty() {
		access := a.access(func() *token.ScopeFile { return g.scopes.Get() })
		access.Log = log
		if g.authorizer, err = auth.New(access); err != nil {
			return nil, err
		}
	}
	if l.File != "" {
		if g.records, err = sessionlog.New(sessionlog.Config{File: l.File, MaxSize: int64(l.MaxSize), Keep: l.Keep, Log: log}); err != nil {
			return nil, fmt.Errorf("session_log.file: %w", err)
		}
		g.meter = usage.New(g.records, log)
	}
	return g, nil
}

// Run follows the scope file and writes the session log until ctx ends. End it after the last response, which is then in the log.
func (g *Gate) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	if g.scopes != nil {
		work.Go(func() { _ = g.scopes.Run(ctx) }) // until ctx ends
	}
	if g.meter != nil {
		writing, stop := context.WithCancel(context.WithoutCancel(ctx))
		defer stop() // after the meter has added its last records
		work.Go(func() { g.records.Run(writing) })
		g.meter.Run(ctx)
	}
}

// FollowScopes calls apply with the scope file, if there is one, and again at each change until ctx ends.
func (g *Gate) FollowScopes(ctx context.Context, apply func(previous, file *token.ScopeFile)) {
	var previous *token.ScopeFile
	for g.scopes != nil && ctx.Err() == nil {
		changed := g.scopes.Changed() // first, so that no change is missed
		if file := g.scopes.Get(); file != nil {
			apply(previous, file)
			previous = file
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// ScopeRev returns the revision of the scope file in use: 0 before the first, and nil if none is configured.
func (g *Gate) ScopeRev() *uint64 {
	if g.scopes == nil {
		return nil
	}
	return new(cmp.Or(g.scopes.Get(), new(token.ScopeFile)).Rev)
}

// Ready returns an error while the scope file has yet to be written.
func (g *Gate) Ready() error {
	if g.scopes != nil && g.scopes.Get() == nil {
		return errors.New("there is no scope file yet")
	}
	return nil
}

// Token returns the token of a request, from "Authorization: Bearer" or else from ?jwt=; "" = it has none.
func Token(r *http.Request) string {
	if scheme, value, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(value)
	}
	return r.URL.Query().Get("jwt")
}

// Watch decides whether a token, or nobody's for "", may read the broadcast at a clean path. For the path of a replay that takes
// the right to rewind. The error is an [*auth.Refusal].
func (g *Gate) Watch(ctx context.Context, jwt, path string) (auth.Grant, error) {
	now, q := time.Now(), question{jwt, path}
	if grant, ok := g.cached(now, q); ok && g.Holds(now, grant) {
		return grant, g.checkQuota(grant)
	}
	grant, err := g.Below(ctx, jwt, path)
	if err != nil {
		return auth.Grant{}, err
	}
	if !grant.MaySubscribe("") { // it covers only what is below
		return auth.Grant{}, &auth.Refusal{Status: http.StatusForbidden, Code: auth.CodePath, Err: fmt.Errorf("%s does not cover %q", grant.Subject, path)}
	}
	g.remember(q, grant)
	return grant, nil
}

// Below returns what a token may read at and below a clean path, for listings. The error is an [*auth.Refusal].
func (g *Gate) Below(ctx context.Context, jwt, path string) (auth.Grant, error) {
	grant, err := g.authorize(ctx, jwt, path, auth.Subscriber)
	if err != nil {
		return auth.Grant{}, err
	}
	return grant, g.checkQuota(grant)
}

// Manage returns the grant of a token that may publish replays at or below a clean path, which includes deleting them. Public
// rules never give that right. The error is an [*auth.Refusal].
func (g *Gate) Manage(ctx context.Context, jwt, path string) (auth.Grant, error) {
	if jwt == "" {
		return auth.Grant{}, &auth.Refusal{Status: http.StatusUnauthorized, Code: auth.CodeNoCredential, Err: errors.New("deleting needs a token")}
	}
	grant, err := g.authorize(ctx, jwt, path, auth.Publisher)
	grant.Peer = false // every member of the cluster has such a token, and none needs to delete
	if err == nil && len(rights.Replays(grant.Publish)) == 0 {
		return auth.Grant{}, &auth.Refusal{Status: http.StatusForbidden, Code: auth.CodeRole, Err: fmt.Errorf("%s may publish no replay at %q", grant.Subject, path)}
	}
	return grant, err
}

func (g *Gate) authorize(ctx context.Context, jwt, path string, role auth.Role) (auth.Grant, error) {
	if g.authorizer == nil {
		return auth.Grant{}, &auth.Refusal{Status: http.StatusUnauthorized, Code: auth.CodeNoCredential, Err: errors.New("no key and no public rule is configured")}
	}
	return g.authorizer.Authorize(ctx, time.Now(), auth.Request{Path: path, Token: jwt, Transport: "http", Role: role})
}

// Rewind decides whether a token may read a recorded run of a broadcast. Without a run it asks about all of them.
func (g *Gate) Rewind(ctx context.Context, jwt, broadcast, run string) (auth.Grant, error) {
	return g.Watch(ctx, jwt, replay.Path(broadcast, cmp.Or(run, anyRun)))
}

// anyRun stands for all runs. No id has a space, so only a wildcard matches it.
const anyRun = "any run"

// Recordings is Rewind without the boundaries between streams, for an archive, which knows whose each run is.
func (g *Gate) Recordings(ctx context.Context, jwt, broadcast, run string) (auth.Grant, error) {
	grant, err := g.Rewind(ctx, jwt, broadcast, run)
	if no, ok := errors.AsType[*auth.Refusal](err); ok && no.Status == http.StatusForbidden {
		if wider, err := g.Below(ctx, jwt, replay.Path(broadcast, cmp.Or(run, anyRun))); err == nil && Unbounded(wider).MaySubscribe("") {
			return wider, nil
		}
	}
	return grant, err
}

// SomeRuns returns what a viewer's token may read of the runs of a broadcast, relative to their [replay.Prefix]. Such a token can
// have some of them without having all.
func (g *Gate) SomeRuns(ctx context.Context, jwt, broadcast string) (grant auth.Grant, ok bool) {
	grant, err := g.Below(ctx, jwt, replay.Prefix(broadcast))
	if err != nil || !grant.Credential().HasSpan() {
		return grant, false
	}
	return grant, tokenid.Anonymous(grant.Holder) || grant.Subscribe.Match(anyRun)
}

// Hides reports whether a run lies outside the span of a grant.
func (g *Gate) Hides(grant auth.Grant, broadcast, run string) bool {
	return grant.Scope != "" && grant.Credential().Hidden(g.scopes.Get(), replay.Path(broadcast, run))
}

// Unbounded returns a grant that the boundaries between streams do not limit.
func Unbounded(grant auth.Grant) auth.Grant {
	grant.Stream = ""
	return grant
}

// Reaches reports whether no boundary between streams keeps a grant from an absolute path.
func (g *Gate) Reaches(grant auth.Grant, path string) bool {
	return grant.Stream == "" || rights.Reaches(g.scopes.Get(), grant.Stream, path)
}

// Holds reports whether a grant is still valid: its token has not expired or been revoked, its account is not suspended or cut off, and its
// path has neither passed to another stream nor left its span.
func (g *Gate) Holds(now time.Time, grant auth.Grant) bool {
	if !grant.Expires.IsZero() && !now.Before(grant.Expires) {
		return false
	}
	if grant.Scope == "" {
		return true
	}
	if _, cutOff := g.overQuota(grant); cutOff {
		return false
	}
	if broadcast, run, ok := replay.Split(grant.Root); ok && g.Hides(grant, broadcast, run) {
		return false
	}
	return !grant.ClosedBy(g.scopes.Get()) && g.Reaches(grant, grant.Root)
}

// ErrRevoked is the cause with which the context of Guard ends.
var ErrRevoked = errors.New("the token no longer holds")

// Guard returns a context for a long response, which ends within a second once the grant no longer holds, or hidden reports that
// it no longer reaches what is being sent. The caller must call stop.
func (g *Gate) Guard(ctx context.Context, grant auth.Grant, hidden func() bool) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for now := range timing.Ticks(ctx, time.Second) {
			if !g.Holds(now, grant) || hidden() {
				cancel(ErrRevoked)
			}
		}
	})
	return ctx, func() { cancel(nil); watching.Wait() }
}

func (g *Gate) cached(now time.Time, q question) (auth.Grant, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if now.Sub(g.since) >= reverify {
		clear(g.grants)
		g.bytes, g.since = 0, now
	}
	grant, ok := g.grants[q]
	return grant, ok
}

func (g *Gate) remember(q question, grant auth.Grant) {
	const overhead = 256
	g.mu.Lock()
	defer g.mu.Unlock()
	if size := len(q.token) + len(q.path) + overhead; g.bytes+size <= maxCached {
		g.grants[q], g.bytes = grant, g.bytes+size
	}
}

// Refuse answers with the status and code of an error of Watch or Rewind. No cache keeps the answer.
func (g *Gate) Refuse(w http.ResponseWriter, err error) {
	no, ok := errors.AsType[*auth.Refusal](err)
	if !ok {
		no = &auth.Refusal{Status: http.StatusBadGateway, Code: auth.CodeUpstream, Err: err}
	}
	if skipped, ok := g.refusals.Allow(time.Now(), no.Code, ""); ok {
		g.log.Info("request refused", "reason", no.Code, "err", no.Err, "repeats", skipped)
	}
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, no.Code, no.Status)
}
