package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
)

// errAccountCalls refuses a call of an account that makes too many.
var errAccountCalls = errors.New("too many calls of this account")

// limitAccount applies the rate limit of an account to a call.
func (s *backend) limitAccount(scope string, forToken bool) error {
	limiter := s.accountCalls
	if forToken {
		limiter = s.tokenCalls
	}
	if !limiter.Allow(scope, time.Now()) {
		s.metrics.limited.Inc()
		return errAccountCalls
	}
	return nil
}

// within calls add if an account has room for n more of something. The answer is 409 otherwise.
func (s *backend) within(ctx context.Context, scope string, what store.Holding, n, most int, add func() error) error {
	settle, err := s.holdings.Reserve(ctx, scope, what, n, most)
	if full, ok := errors.AsType[*store.LimitError](err); ok {
		return problem(http.StatusConflict, full.Error())
	}
	if err == nil {
		err = add()
		settle(err == nil)
	}
	return err
}

// saveStream adds a stream within the limits of its account.
func (s streamAPI) saveStream(ctx context.Context, v store.Stream) error {
	a, err := s.store.Account(ctx, v.Scope)
	if err != nil {
		return err
	}
	most := s.cfg.Account.Streams
	if a.Streams != nil { // the store applies that
		most = 0
	}
	return s.within(ctx, v.Scope, store.HeldStreams, 1, most, func() error {
		return s.within(ctx, v.Scope, store.HeldNameBytes, len(v.Namespace), s.cfg.Account.NameBytes, func() error { return s.store.AddStream(ctx, v) })
	})
}

// saveSeat gives a viewer a seat or a place in the waiting room, within the limits of the stream's account.
func (s viewerAPI) saveSeat(ctx context.Context, v store.Stream, t store.Token, ticket string) (p store.Place, err error) {
	joined := false
	limit := s.cfg.Account.Waiting
	if v.Seats == nil {
		limit = 0
	}
	issued, noToken := s.holdings.Reserve(ctx, v.Scope, store.HeldTokens, 1, s.cfg.Account.Tokens)
	defer func() { issued(err == nil && p.Seated) }()
	queued, noPlace := s.holdings.Reserve(ctx, v.Scope, store.HeldWaiting, 1, limit)
	defer func() { queued(err == nil && joined) }()
	for _, failure := range []error{noToken, noPlace} {
		if _, full := errors.AsType[*store.LimitError](failure); failure != nil && !full {
			return p, failure
		}
	}
	p, joined, err = s.store.SeatWithin(store.WithAccount(ctx, v.Scope), t, ticket, store.Vacancies{Token: noToken == nil, Waiting: noPlace == nil})
	switch {
	case errors.Is(err, store.ErrTooMany) && noToken != nil:
		err = noToken
	case errors.Is(err, store.ErrCrowded) && noPlace != nil:
		err = noPlace
	}
	return p, err
}
