package control

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/quota"
	"github.com/moqmesh/moqmesh/control/store"
)

// errSuspended refuses viewers and publishers of a suspended account.
var errSuspended = errors.New("the account is suspended")

// How old the figures that are compared with the limits of an account may be. Counting takes longer in a large store, so
// it is done less often there: countShare of the time at most.
const (
	viewersAge = time.Second
	bytesAge   = time.Second
	countShare = 20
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

func (f *figure) refresh(age time.Duration, count func(now time.Time) (int64, error)) error {
	began := time.Now()
	if !f.at.IsZero() && began.Sub(f.at) < max(age, countShare*f.took) {
		return nil
	}
	n, err := count(began)
	if err == nil {
		*f = figure{n, began, time.Since(began)}
	}
	return err
}

// reserve holds room for a viewer within the limits of a stream's account until settle is called. It returns a
// [store.LimitError] if there is none.
func (s *backend) reserve(ctx context.Context, v store.Stream, subject string) (settle func(seated bool), err error) {
	limits, limited := s.docs.Snapshot().Limited[v.Scope]
	if !limited || quota.Action(limits.OverLimit) == quota.Warn {
		return func(bool) {}, nil
	}
	a := s.allowances.of(v.Scope)
	a.mu.Lock()
	defer a.mu.Unlock()
	for {
		if err := s.admitsLocked(ctx, a, limits, v, subject); err != nil {
			return nil, err
		}
		if most := limits.Viewers; most == nil || a.viewers.n >= *most || a.viewers.n+a.pending < *most {
			a.pending++
			return a.settle, nil
		}
		a.settled.Wait() // others may be taking the last seats, for storeTime at most
	}
}

// admitsLocked returns a [store.LimitError] if an account can have no more viewers. Those who have a seat keep it.
func (s *backend) admitsLocked(ctx context.Context, a *allowance, limits store.Limits, v store.Stream, subject string) error {
	var full *store.LimitError
	if most := limits.Viewers; most != nil {
		if err := a.viewers.refresh(viewersAge, func(now time.Time) (int64, error) { return s.store.Viewers(ctx, now, v.Scope) }); err != nil {
			return err
		}
		if a.viewers.n >= *most {
			full = &store.LimitError{What: "viewers", Most: *most}
		}
	}
	if most := limits.MonthBytes; most != nil && full == nil {
		if err := a.bytes.refresh(bytesAge, func(now time.Time) (int64, error) {
			sent, err := s.store.Ledger().MonthBytes(ctx, now, v.Scope)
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
		if seated, err := s.store.Seated(ctx, time.Now(), v.ID, subject); err != nil || seated {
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
