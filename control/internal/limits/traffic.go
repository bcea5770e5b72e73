package limits

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// trafficTimeout limits each step of a trafficWatcher in the store.
const trafficTimeout = 5 * time.Second

// trafficWatcher acts on accounts that reach their limit on traffic.
type trafficWatcher struct {
	Config
	levels map[string]quota.Level // by scope, as last seen
}

// WatchTraffic enforces the limits on traffic until ctx ends. Every instance does: ending a seat twice does no harm.
func (l *Limiter) WatchTraffic(ctx context.Context) error {
	s := trafficWatcher{Config: l.cfg}
	for wait := maxAge; timing.Sleep(ctx, wait) == nil; {
		if !s.Docs.Up() {
			continue
		}
		began := time.Now()
		over, err := s.count(ctx, began)
		if err == nil {
			l.findExhausted(s.levels)
			err = l.findFull(ctx, began, s.levels)
		}
		if wait = maxAge; err == nil {
			wait = min(max(maxAge, countShare*time.Since(began)), time.Minute)
		}
		for _, scope := range over {
			err = errors.Join(err, s.cutOff(ctx, scope))
		}
		if err != nil && ctx.Err() == nil {
			s.Warn(began, "quotas", "", "limits on traffic not enforced", "err", err)
		}
	}
	return context.Cause(ctx)
}

// count logs the accounts that have come nearer to their limit, and returns those whose viewers are to be cut off.
func (s *trafficWatcher) count(ctx context.Context, now time.Time) (over []string, err error) {
	limited := s.Docs.Snapshot().Limited
	var scopes []string
	for scope, limits := range limited {
		if limits.MonthBytes != nil {
			scopes = append(scopes, scope)
		}
	}
	if len(scopes) == 0 {
		s.levels = nil
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, trafficTimeout)
	defer cancel()
	sent, err := s.Store.Ledger().MonthBytes(ctx, now, scopes...)
	if err != nil {
		return nil, err
	}
	levels := make(map[string]quota.Level, len(scopes))
	for _, scope := range scopes {
		limits := limited[scope]
		level := quota.LevelOf(sent[scope], *limits.MonthBytes)
		if levels[scope] = level; level > s.levels[scope] {
			msg := map[quota.Level]string{quota.Near: "an account is near its limit on traffic", quota.Reached: "an account has reached its limit on traffic"}[level]
			s.Log.Warn(msg, "scope", scope, "bytes", sent[scope], "limit", *limits.MonthBytes)
		}
		if level == quota.Reached && quota.Action(limits.OverLimit) == quota.CutOff {
			over = append(over, scope)
		}
	}
	s.levels = levels
	return over, nil
}

// cutOff ends the seats of an account and closes their tokens.
func (s *trafficWatcher) cutOff(ctx context.Context, scope string) error {
	ctx, cancel := context.WithTimeout(ctx, trafficTimeout)
	defer cancel()
	for all := 0; ; {
		n, err := s.Store.EndViewers(ctx, time.Now(), scope)
		if all += n; n > 0 && err == nil {
			continue
		}
		if all > 0 {
			s.Log.Warn("viewers cut off at the limit on traffic", "scope", scope, "viewers", all)
			s.Docs.RefreshNow(ctx)
		}
		return err
	}
}
