package limits

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	notifyPeriod  = 2 * time.Second
	notifyTimeout = 30 * time.Second // of one round
)

// Notifier tells accounts that have a webhook when they come near a limit or reach it.
type Notifier struct {
	cfg     Config
	watch   *store.Watch
	notices quota.Notices
	viewers func(ctx context.Context, now time.Time, scope string) (int64, error)
}

// Notifier returns a Notifier that is active while this instance holds watch.
func (l *Limiter) Notifier(watch *store.Watch) *Notifier {
	return &Notifier{cfg: l.cfg, watch: watch, viewers: l.countViewers}
}

// Run calls Round regularly until ctx ends.
func (s *Notifier) Run(ctx context.Context) error {
	for wait := notifyPeriod; timing.Sleep(ctx, wait) == nil; {
		began := time.Now()
		if err := s.Round(ctx, began); err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrNotFound) {
			s.cfg.Warn(began, "limit events", "", "accounts not told of their limits", "err", err)
		}
		wait = min(max(notifyPeriod, countShare*time.Since(began)), time.Minute)
	}
	return context.Cause(ctx)
}

// Round compares what accounts use with their limits, and queues the events.
func (s *Notifier) Round(ctx context.Context, now time.Time) error {
	if !s.cfg.Docs.Up() || !s.watch.Held() {
		s.notices = quota.Notices{}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, notifyTimeout)
	defer cancel()
	uses, err := s.count(ctx, now)
	if err != nil || len(uses) == 0 {
		return err
	}
	told, err := s.watch.Notices(ctx)
	if err != nil {
		return err
	}
	changed := make(map[quota.Key]quota.Notice)
	var events []webhook.Event
	for _, u := range uses {
		key := quota.Key{Scope: u.scope, What: u.Name}
		next, news := s.notices.Next(now, key, told[key], quota.Notice{Level: quota.LevelOf(u.Used, u.Max), Limit: u.Max, Period: u.period})
		if next != told[key] {
			changed[key] = next
		}
		if news {
			kind := map[quota.Level]string{quota.Near: apitypes.LimitNear, quota.Reached: apitypes.LimitReached}[next.Level]
			event := apitypes.Event{Type: kind, At: now, Scope: u.scope, Limit: &u.LimitUse}
			events = append(events, webhook.NewEvent(event))
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return s.watch.SaveNotices(ctx, changed, events)
}

// limitUse is how much of a limit an account uses, in a period or at once.
type limitUse struct {
	scope string
	apitypes.LimitUse
	period int64
}

// count returns the use of the limits on viewers and traffic, of the accounts that have a webhook.
func (s *Notifier) count(ctx context.Context, now time.Time) (uses []limitUse, err error) {
	limited := s.cfg.Docs.Snapshot().Limited
	if len(limited) == 0 {
		return nil, nil
	}
	scopes, err := s.cfg.Store.Webhooks().Scopes(ctx)
	if err != nil {
		return nil, err
	}
	var metered []string
	for _, scope := range scopes {
		if limited[scope].MonthBytes != nil {
			metered = append(metered, scope)
		}
		if most := limited[scope].Viewers; most != nil {
			n, err := s.viewers(ctx, now, scope)
			if err != nil {
				return nil, err
			}
			uses = append(uses, limitUse{scope, apitypes.LimitUse{Name: "max_viewers", Max: *most, Used: n}, 0})
		}
	}
	if len(metered) == 0 {
		return uses, nil
	}
	sent, err := s.cfg.Store.Ledger().MonthBytes(ctx, now, metered...)
	for _, scope := range metered {
		uses = append(uses, limitUse{scope, apitypes.LimitUse{Name: "max_month_bytes", Max: *limited[scope].MonthBytes, Used: sent[scope]}, ledger.Month(now).UnixMilli()})
	}
	return uses, err
}
