package client

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq/transport"
)

const (
	// renewTimeout bounds one call of Config.Renew.
	renewTimeout = 10 * time.Second
	// renewMargin is how long before its expiry a token is renewed at the latest, unless that is more than half its life.
	// It leaves time for retries, and for a change of sessions.
	renewMargin = 10 * time.Second
	// minRenewRetry and maxRenewRetry bound the wait after a call of Config.Renew that brought no better token.
	minRenewRetry, maxRenewRetry = 250 * time.Millisecond, 30 * time.Second
)

// tokenKeeper holds the token that all sessions of a client share, and gets the next one in time.
type tokenKeeper struct {
	renew    func(ctx context.Context, current string) (string, error)
	log      *slog.Logger
	renewing chan struct{} // full while renew is called

	mu      sync.Mutex // guards what follows
	token   string
	expires time.Time // by our clock; zero = never, or unknown
	due     time.Time // of the next call of renew; zero = none
	changed gate.Gate // opens when token or due changes
}

// withTokens gives a configuration with Renew its keeper, which starts with the token in url.
func (c Config) withTokens(url string) Config {
	if c.Renew == nil || c.tokens != nil {
		return c
	}
	c.tokens = &tokenKeeper{renew: c.Renew, log: c.Log, renewing: make(chan struct{}, 1)}
	c.tokens.take(time.Now(), tokenIn(url))
	return c
}

// tokenIn returns the token in a URL; "" = none.
func tokenIn(url string) string {
	u, err := transport.ParseURL(url)
	if err != nil {
		return ""
	}
	return u.Query().Get("jwt")
}

// tokenTimes are the claims of a JWT that say when it is valid, in Unix seconds; 0 = absent.
type tokenTimes struct {
	Issued  float64 `json:"iat"`
	Expires float64 `json:"exp"`
}

// timesOf reads them without verifying the token. They are zero if it is not a JWT.
func timesOf(token string) (t tokenTimes) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(payload, &t) != nil {
		return tokenTimes{}
	}
	return t
}

// maxLifeSeconds keeps durations in range.
const maxLifeSeconds = 100 * 365 * 24 * 3600

// left returns how long a token that has an expiry is still valid. Our clock may be wrong, so it counts only if it puts
// now within the token's life.
func (t tokenTimes) left(now time.Time) time.Duration {
	seconds := t.Expires - float64(now.UnixMilli())/1000
	if life := t.Expires - t.Issued; t.Issued != 0 && (seconds <= 0 || seconds > life) {
		seconds = life
	}
	return time.Duration(min(max(seconds, 0), maxLifeSeconds) * float64(time.Second))
}

// renewAfter returns when to renew a token that is valid for left.
func renewAfter(left time.Duration) time.Duration {
	return max(left-max(left/5, min(left/2, renewMargin)), minRenewRetry)
}

// take makes a token the current one.
func (k *tokenKeeper) take(now time.Time, token string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.token, k.expires, k.due = token, time.Time{}, time.Time{}
	if times := timesOf(token); times.Expires != 0 {
		k.scheduleLocked(now, times.left(now))
	}
	k.changed.Open()
}

func (k *tokenKeeper) scheduleLocked(now time.Time, left time.Duration) {
	k.expires, k.due = now.Add(left), now.Add(renewAfter(left))
}

// confirm takes note of how long a relay says that a token is valid, which is more reliable than our clock; 0 = it
// does not say.
func (k *tokenKeeper) confirm(now time.Time, token string, left time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if token == k.token && left > 0 {
		k.scheduleLocked(now, left)
		k.changed.Open()
	}
}

// expire takes note that a relay regards a token as expired.
func (k *tokenKeeper) expire(now time.Time, token string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if token == k.token {
		k.expires, k.due = now, now
		k.changed.Open()
	}
}

// replace asks for another token at once, because a relay has refused this one.
func (k *tokenKeeper) replace(ctx context.Context, token string) {
	k.mu.Lock()
	if token == k.token {
		k.due = time.Now()
	}
	k.mu.Unlock()
	_, _ = k.current(ctx) // it logs a failure, and the caller tries again
}

// postpone sets the time of the next attempt after one that brought no better token.
func (k *tokenKeeper) postpone(now time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.due = now.Add(min(max(k.expires.Sub(now)/4, minRenewRetry), maxRenewRetry))
}

// tokenState is a copy of a keeper's fields.
type tokenState struct {
	token        string
	expires, due time.Time
	changed      <-chan struct{}
}

func (k *tokenKeeper) state() tokenState {
	k.mu.Lock()
	defer k.mu.Unlock()
	return tokenState{k.token, k.expires, k.due, k.changed.Next()}
}

// usable reports whether there is a token that has not expired.
func (s tokenState) usable(now time.Time) bool {
	return s.token != "" && (s.expires.IsZero() || now.Before(s.expires))
}

// current returns the token to use, after a renewal if one is due. It fails only if there is no usable token.
func (k *tokenKeeper) current(ctx context.Context) (string, error) {
	select {
	case k.renewing <- struct{}{}:
		defer func() { <-k.renewing }()
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	old := k.state()
	if now := time.Now(); old.usable(now) && (old.due.IsZero() || now.Before(old.due)) {
		return old.token, nil
	}
	asking, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	next, err := k.renew(asking, old.token)
	now := time.Now()
	if err == nil && outlasts(next, old.token) {
		k.take(now, next)
		return next, nil
	}
	k.postpone(now)
	switch {
	case err != nil && !old.usable(now):
		return "", fmt.Errorf("renew the token: %w", err)
	case err != nil && !errors.Is(err, context.Canceled):
		k.log.Warn("token not renewed; will retry", "err", err)
	}
	return old.token, nil
}

// outlasts reports whether next is a different token that does not say that it expires as early as old.
func outlasts(next, old string) bool {
	expires, oldExpires := timesOf(next).Expires, timesOf(old).Expires
	return next != "" && next != old && (expires == 0 || expires > oldExpires)
}

// awaitOther returns the current token once it differs from the given one, or false when ctx ends.
func (k *tokenKeeper) awaitOther(ctx context.Context, token string) (string, bool) {
	for ctx.Err() == nil {
		s := k.state()
		if s.token != token {
			return s.token, true
		}
		var due <-chan time.Time
		if !s.due.IsZero() {
			due = time.After(time.Until(s.due))
		}
		select {
		case <-due:
			_, _ = k.current(ctx) // the next attempt to connect reports a lasting failure
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	return "", false
}
