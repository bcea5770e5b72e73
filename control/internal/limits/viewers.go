package limits

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// allowances know how much of their limits accounts use. There is one for each account with a limit that viewers have
// asked for.
type allowances struct {
	mu  sync.Mutex
	all map[string]*allowance // by scope
}

func (a *allowances) of(scope string) *allowance {
	a.mu.Lock()
	defer a.mu.Unlock()
	one := a.all[scope]
	if one == nil {
		if a.all == nil {
			a.all = make(map[string]*allowance)
		}
		one = new(allowance)
		one.settled.L = &one.mu
		a.all[scope] = one
	}
	return one
}

// allowance is what one account uses.
type allowance struct {
	mu             sync.Mutex
	viewers, bytes figure
	pending        int64     // viewers whom the store is seating
	settled        sync.Cond // signals that one of them has a seat, or none
}

// figure is a number that is counted again once it is too old.
type figure struct {
	n    int64
	at   time.Time // when it was counted
	took time.Duration
}

func (f *figure) refresh(count func(now time.Time) (int64, error)) error {
	began := time.Now()
	if !f.at.IsZero() && began.Sub(f.at) < max(maxAge, countShare*f.took) {
		return nil
	}
	n, err := count(began)
	if err == nil {
		*f = figure{n, began, time.Since(began)}
	}
	return err
}

// ReserveViewer holds room for a viewer within the limits of a stream's account until settle is called. It returns a
// [store.LimitError] if there is none.
func (l *Limiter) ReserveViewer(
	ctx context.Context, v store.Stream, subject string,
) (settle func(seated bool), err error) {
	limits, limited := l.cfg.Docs.Snapshot().Limited[v.Scope]
	if !limited || quota.Action(limits.OverLimit) == quota.Warn {
		return func(bool) {}, nil
	}
	a := l.allowances.of(v.Scope)
	a.mu.Lock()
	defer a.mu.Unlock()
	for {
		if err := l.admitsLocked(ctx, a, limits, v, subject); err != nil {
			return nil, err
		}
		if most := limits.Viewers; most == nil || a.viewers.n >= *most || a.viewers.n+a.pending < *most {
			a.pending++
			return a.settle, nil
		}
		a.settled.Wait() // others may be taking the last seats, until their calls time out
	}
}

// CheckTraffic returns a [store.LimitError] if an account has used up its traffic, and is refused for that.
func (l *Limiter) CheckTraffic(ctx context.Context, scope string) error {
	limits, limited := l.cfg.Docs.Snapshot().Limited[scope]
	if !limited || quota.Action(limits.OverLimit) == quota.Warn {
		return nil
	}
	limits.Viewers = nil
	a := l.allowances.of(scope)
	a.mu.Lock()
	defer a.mu.Unlock()
	return l.admitsLocked(ctx, a, limits, store.Stream{Scope: scope}, "")
}

// admitsLocked returns a [store.LimitError] if an account can have no more viewers. Those who have a seat keep it.
func (l *Limiter) admitsLocked(
	ctx context.Context, a *allowance, limits store.Limits, v store.Stream, subject string,
) error {
	var full *store.LimitError
	if most := limits.Viewers; most != nil {
		count := func(now time.Time) (int64, error) { return l.countViewers(ctx, now, v.Scope) }
		if err := a.viewers.refresh(count); err != nil {
			return err
		}
		if a.viewers.n >= *most {
			full = &store.LimitError{What: "viewers", Most: *most}
		}
	}
	if most := limits.MonthBytes; most != nil && full == nil {
		if err := a.bytes.refresh(func(now time.Time) (int64, error) {
			sent, err := l.cfg.Store.Ledger().MonthBytes(ctx, now, v.Scope)
			return sent[v.Scope], err
		}); err != nil {
			return err
		}
		if a.bytes.n >= *most {
			full = &store.LimitError{What: "bytes sent to viewers this month", Most: *most}
		}
	}
	if full == nil {
		return nil
	}
	if subject != "" {
		if seated, err := l.cfg.Store.Seated(ctx, time.Now(), v.ID, subject); err != nil || seated {
			return err
		}
	}
	return full
}

// settle ends a reservation. A new viewer is counted until the store is asked again.
func (a *allowance) settle(seated bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending--
	if seated {
		a.viewers.n++
	}
	a.settled.Broadcast()
}
