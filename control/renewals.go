package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// maxOffline is how long tokens are renewed without reading the store. Other instances may have closed them since.
const maxOffline = 24 * time.Hour

// renewals are the tokens renewed while the store took no changes, with their new expiry. Nobody gets a new seat during
// that time, so their number is bounded by that of the seats.
type renewals struct {
	mu    sync.Mutex
	until map[string]time.Time
}

func (r *renewals) add(id string, until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == nil {
		r.until = make(map[string]time.Time)
	}
	r.until[id] = until
}

// batch returns up to n renewals to save, and drops those that have expired.
func (r *renewals) batch(now time.Time, n int) (all []store.Token) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.until, func(_ string, until time.Time) bool { return !now.Before(until) })
	for id, until := range r.until {
		if len(all) == n {
			break
		}
		all = append(all, store.Token{ID: id, Expires: until})
	}
	slices.SortFunc(all, func(a, b store.Token) int { return a.Expires.Compare(b.Expires) })
	return all
}

// remove drops saved renewals, unless they were renewed again meanwhile.
func (r *renewals) remove(all []store.Token) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range all {
		if r.until[t.ID].Equal(t.Expires) {
			delete(r.until, t.ID)
		}
	}
}

// saveRenewals saves all renewals once the store takes changes.
func (s viewerAPI) saveRenewals(ctx context.Context) error {
	for {
		all := s.renewals.batch(time.Now(), store.HoldBatch)
		if len(all) == 0 {
			return nil
		}
		if _, err := s.store.Hold(ctx, all...); err != nil {
			return err
		}
		s.renewals.remove(all)
	}
}

// renew gives the caller a new token: a viewer for the same seat, and a publisher under the same id.
func (s viewerAPI) renew(ctx context.Context, t store.Token) (store.Stream, store.Token, error) {
	c := callerOf(ctx)
	renew := s.store.Renew
	if t.Publisher {
		renew = s.store.RenewPublisher
	}
	v, fresh, err := renew(ctx, c.tokenID, t)
	if errors.Is(err, store.ErrEnded) { // or it was renewed during an outage and the store does not know
		// Hold may find nothing to do because a poll or another renewal has just done it, so Renew decides.
		_, err = s.store.Hold(ctx, store.Token{ID: c.tokenID, Expires: c.claims.Expires})
		if err == nil {
			v, fresh, err = renew(ctx, c.tokenID, t)
		}
	}
	if errors.Is(err, store.ErrLeft) {
		if err := s.returnToSeat(ctx, v, c.tokenID, c.claims.Subject, true); err != nil {
			return v, t, err
		}
		v, fresh, err = renew(ctx, c.tokenID, t)
	}
	if store.Failed(err) {
		return s.renewOffline(ctx, t, err)
	}
	return v, fresh, err
}

// renewOffline renews a token without changing the store, which has failed. The token itself proves the seat. It keeps
// its id, by which other instances can close it.
func (s viewerAPI) renewOffline(ctx context.Context, t store.Token, failure error) (v store.Stream, _ store.Token, err error) {
	c := callerOf(ctx)
	r, ok := s.docs.Snapshot().StreamOf(c.scope, slices.Concat(c.claims.Subscribe, c.claims.Publish))
	if !ok || t.Issued.Sub(s.docs.LastRead()) > maxOffline {
		return v, t, failure
	}
	if store.Anonymous(c.claims.Subject) && !r.Public {
		return v, t, store.ErrEnded
	}
	v = store.Stream{ID: r.Stream, Scope: r.Scope, Namespace: r.Namespace, Rewind: r.Rewind, Region: r.Region, Restricted: r.Restricted, PublicSince: r.PublicSince}
	t.ID, t.Scope, t.Stream, t.Subject = c.tokenID, r.Scope, r.Stream, c.claims.Subject
	if t.Publisher { // it has no seat whose turn could end
		s.renewals.add(t.ID, t.Expires)
		return v, t, nil
	}
	ends, err := s.store.TurnEnds(ctx, t.Stream, t.Subject)
	if errors.Is(err, store.ErrNotFound) {
		if left, err := s.store.Unseated(ctx, t.Issued, []string{t.ID}); err != nil || len(left) > 0 {
			return v, t, failure // it needs a seat, and the store gives none now
		}
	}
	switch {
	case errors.Is(err, store.ErrNotFound), err == nil && ends != nil && !t.Issued.Before(*ends):
		return v, t, store.ErrEnded
	case err != nil && r.Turns:
		return v, t, failure
	case err == nil && ends != nil && ends.Before(t.Expires):
		t.Expires = *ends
	}
	s.renewals.add(t.ID, t.Expires)
	return v, t, nil
}

// clockCheckTimeout keeps a store that hangs from making a probe time out.
const clockCheckTimeout = 500 * time.Millisecond

// cannotRenew returns why viewers should not renew their tokens at this instance; nil = they can.
func (s *Server) cannotRenew(ctx context.Context, now time.Time) error {
	switch {
	case s.docs.Snapshot() == nil:
		return errNotReady
	case now.Sub(s.docs.LastRead()) > maxOffline:
		return errors.New("the store has not been read for a day")
	case !s.docs.Up():
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, clockCheckTimeout)
	defer cancel()
	if agreed, err := s.store.Earlier(ctx, now); err == nil && now.Sub(agreed) > minJump {
		return errClockAhead
	}
	return nil
}
