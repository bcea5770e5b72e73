// Package limits enforces all limits of accounts:
//
//   - the rate of calls, and how many run at once (limits.go);
//   - what an account keeps in the store: streams, names, keys, tokens and waiting viewers (holdings.go);
//   - its viewers and its monthly traffic, checked when a viewer asks for a seat (viewers.go) and while viewers watch
//     (traffic.go), also those who watch HLS without a seat (seatless.go).
//
// A [Notifier] tells accounts when they approach a limit. The levels and actions, which the store saves, are defined in
// package quota.
package limits

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// Counts are cached for maxAge. Counting is slow in a large store, so it takes at most one part in countShare of the
// time.
const (
	maxAge     = time.Second
	countShare = 20
)

// ErrCalls refuses a call of an account that makes too many.
var ErrCalls = errors.New("too many calls of this account")

// Config is what a Limiter needs.
type Config struct {
	Limits  conf.AccountLimits // for all accounts
	Store   *store.Store
	Docs    *agentdocs.Cache // has each account's own limits
	Refused func()           // counts an ErrCalls
	Log     *slog.Logger
	Warn    func(now time.Time, subject, cause, msg string, attrs ...any) // logs a warning, with a rate limit
}

// Limiter tracks what accounts use, and refuses what exceeds their limits. It is safe for concurrent use.
type Limiter struct {
	cfg Config

	calls, tokenCalls *access.Limiter[string] // by scope
	running           access.Concurrency
	holdings          sync.Map // holdingKey -> *holding
	allowances        allowances
	seatless          seatless
}

// New returns a Limiter. The caller also runs [Limiter.WatchTraffic].
func New(cfg Config) *Limiter {
	return &Limiter{
		cfg:        cfg,
		calls:      access.NewLimiter[string](cfg.Limits.Calls),
		tokenCalls: access.NewLimiter[string](cfg.Limits.TokenCalls),
	}
}

// AllowCall applies an account's rate limit to a call. Calls for tokens have a limit of their own.
func (l *Limiter) AllowCall(scope string, forToken bool) error {
	limiter := l.calls
	if forToken {
		limiter = l.tokenCalls
	}
	if !limiter.Allow(scope, time.Now()) {
		l.cfg.Refused()
		return ErrCalls
	}
	return nil
}

// Enter waits until an account may have another call in progress, which ends with leave.
func (l *Limiter) Enter(ctx context.Context, scope string) (leave func(), err error) {
	leave, ok := l.running.Enter(ctx, scope)
	if !ok {
		l.cfg.Refused()
		return nil, ErrCalls
	}
	return leave, nil
}
