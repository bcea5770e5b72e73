package control

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// quotaPeriod is how often the traffic of accounts is compared with their limits, unless counting takes too long: see
// countShare.
const quotaPeriod = time.Second

// quotaWatcher acts on accounts that reach their limit on traffic.
type quotaWatcher struct {
	*backend
	levels map[string]quota.Level // by scope, as last seen
}

// run watches until ctx ends. Every instance does: ending a seat twice does no harm.
func (s *quotaWatcher) run(ctx context.Context) error {
	for wait := quotaPeriod; timing.Sleep(ctx, wait) == nil; {
		if !s.docs.Up() {
			continue
		}
		began := time.Now()
		over, err := s.count(ctx, began)
		if wait = quotaPeriod; err == nil {
			wait = min(max(quotaPeriod, countShare*time.Since(began)), time.Minute)
		}
		for _, scope := range over {
			err = errors.Join(err, s.cutOff(ctx, scope))
		}
		if err != nil && ctx.Err() == nil {
			s.warn(began, "quotas", "", "limits on traffic not enforced", "err", err)
		}
	}
	return context.Cause(ctx)
}

// count logs the accounts that have come nearer to their limit, and returns those whose viewers are to be cut off.
func (s *quotaWatcher) count(ctx context.Context, now time.Time) (over []string, err error) {
	limited := s.docs.Snapshot().Limited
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
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	sent, err := s.store.Ledger().MonthBytes(ctx, now, scopes...)
	if err != nil {
		return nil, err
	}
	levels := make(map[string]quota.Level, len(scopes))
	for _, scope := range scopes {
		limits := limited[scope]
		level := quota.LevelOf(sent[scope], *limits.MonthBytes)
		if levels[scope] = level; level > s.levels[scope] {
			msg := map[quota.Level]string{quota.Near: "an account is near its limit on traffic", quota.Reached: "an account has reached its limit on traffic"}[level]
			s.log.Warn(msg, "scope", scope, "bytes", sent[scope], "limit", *limits.MonthBytes)
		}
		if level == quota.Reached && quota.Action(limits.OverLimit) == quota.CutOff {
			over = append(over, scope)
		}
	}
	s.levels = levels
	return over, nil
}

// cutOff ends the seats of an account and closes their tokens.
func (s *quotaWatcher) cutOff(ctx context.Context, scope string) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	for all := 0; ; {
		n, err := s.store.EndViewers(ctx, now(), scope)
		if all += n; n > 0 && err == nil {
			continue
		}
		if all > 0 {
			s.log.Warn("viewers cut off at the limit on traffic", "scope", scope, "viewers", all)
			s.docs.RefreshNow(ctx)
		}
		return err
	}
}
