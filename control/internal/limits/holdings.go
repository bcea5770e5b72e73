package limits

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

type holdingKey struct {
	scope string
	what  store.Holding
}

// holding is how many of something an account has in the store. It follows what this instance adds, and is counted
// again after maxAge or at its limit. A rush to several instances may exceed the limit until then.
type holding struct {
	mu      sync.Mutex // guards the following fields; held while counting
	n       int64
	pending int64     // reserved, and not yet in the store
	counted time.Time // zero = never
	took    time.Duration
}

// words name the holdings in refusals.
var words = map[store.Holding]string{
	store.HeldStreams: store.StreamsLimit, store.HeldNameBytes: "bytes in the names of its streams", store.HeldStreamKeys: "stream keys",
	store.HeldTokens: "tokens that have not expired", store.HeldPublisherTokens: "tokens that have not expired",
	store.HeldWaiting: "waiting viewers", store.HeldReceipts: "idempotency keys", store.HeldFrequentReceipts: "idempotency keys",
}

// reserve holds room for n more of something until settle is called, which is told whether they were added. If that
// would exceed most, it returns a [*store.LimitError]; 0 = no limit. settle is never nil.
func (l *Limiter) reserve(
	ctx context.Context, scope string, what store.Holding, n, most int,
) (settle func(added bool), err error) {
	nothing := func(bool) {}
	if most == 0 {
		return nothing, nil
	}
	found, _ := l.holdings.LoadOrStore(holdingKey{scope, what}, new(holding))
	f, more := found.(*holding), int64(n)
	f.mu.Lock()
	defer f.mu.Unlock()
	full := func() bool { return f.n+f.pending+more > int64(most) }
	now := time.Now()
	if age := now.Sub(f.counted); age >= countShare*f.took && (age >= maxAge || full()) {
		held, err := l.cfg.Store.Held(ctx, now, scope, what)
		if err != nil {
			return nothing, err
		}
		f.n, f.counted, f.took = held, now, time.Since(now)
	}
	if full() {
		return nothing, &store.LimitError{What: words[what], Most: int64(most)}
	}
	f.pending += more
	return func(added bool) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.pending -= more
		if added {
			f.n += more
		}
	}, nil
}

// Forget drops the figures of an account, which has deleted something or is gone.
func (l *Limiter) Forget(scope string) {
	for what := range words {
		l.holdings.Delete(holdingKey{scope, what})
	}
}

// FullError says that an account has to delete something before it can add more.
type FullError struct{ *store.LimitError }

// within calls add if an account has room for n more of something, and returns a [FullError] otherwise.
func (l *Limiter) within(ctx context.Context, scope string, what store.Holding, n, most int, add func() error) error {
	settle, err := l.reserve(ctx, scope, what, n, most)
	if full, ok := errors.AsType[*store.LimitError](err); ok {
		return FullError{full}
	}
	if err == nil {
		err = add()
		settle(err == nil)
	}
	return err
}

// AddStream saves a stream and its first keys, if its account has room for them.
func (l *Limiter) AddStream(ctx context.Context, v store.Stream, keys ...store.StreamKey) error {
	a, err := l.cfg.Store.Account(ctx, v.Scope)
	if err != nil {
		return err
	}
	most := l.cfg.Limits.Streams
	if a.Streams != nil { // the store applies that
		most = 0
	}
	save := func() error { return l.cfg.Store.AddStreamWithKeys(ctx, v, keys) }
	add := save
	if len(keys) > 0 {
		add = func() error {
			return l.within(ctx, v.Scope, store.HeldStreamKeys, len(keys), l.cfg.Limits.StreamKeys, save)
		}
	}
	return l.within(ctx, v.Scope, store.HeldStreams, 1, most, func() error {
		return l.within(ctx, v.Scope, store.HeldNameBytes, len(v.Namespace), l.cfg.Limits.NameBytes, add)
	})
}

// AddStreamKey saves a stream key if the account has room for it.
func (l *Limiter) AddStreamKey(ctx context.Context, scope string, k store.StreamKey) error {
	add := func() error { return l.cfg.Store.AddStreamKey(ctx, scope, k) }
	return l.within(ctx, scope, store.HeldStreamKeys, 1, l.cfg.Limits.StreamKeys, add)
}

// AddPublisher calls add if the account has room for another publisher token.
func (l *Limiter) AddPublisher(ctx context.Context, scope string, add func() error) error {
	return l.within(ctx, scope, store.HeldPublisherTokens, 1, l.cfg.Limits.Tokens, add)
}

// AddClip saves the token of a clip if the account has room for it among those of its viewers.
func (l *Limiter) AddClip(ctx context.Context, t store.Token) error {
	return l.within(ctx, t.Scope, store.HeldTokens, 1, l.cfg.Limits.Tokens, func() error { return l.cfg.Store.AddClipToken(ctx, t) })
}

// ErrReceipts refuses a new idempotency key until earlier ones have expired.
var ErrReceipts = errors.New("too many idempotency keys of this caller have not expired yet")

// AddReceipt calls add, which may save r, if its owner has room for it.
func (l *Limiter) AddReceipt(ctx context.Context, r *store.Receipt, add func() error) error {
	what := store.HeldReceipts
	if r.Frequent {
		what = store.HeldFrequentReceipts
	}
	settle, err := l.reserve(ctx, r.Owner, what, 1, l.cfg.Limits.IdempotencyKeys)
	if errors.As(err, new(*store.LimitError)) {
		l.cfg.Refused()
		return ErrReceipts
	}
	if err != nil {
		return err
	}
	defer func() { settle(r.Saved) }()
	return add()
}

// Seat gives a viewer a seat or a place in the waiting room, if the stream's account has room for it.
func (l *Limiter) Seat(ctx context.Context, v store.Stream, t store.Token, ticket string) (p store.Place, err error) {
	joined := false
	limit := l.cfg.Limits.Waiting
	if v.Seats == nil {
		limit = 0
	}
	issued, noToken := l.reserve(ctx, v.Scope, store.HeldTokens, 1, l.cfg.Limits.Tokens)
	defer func() { issued(err == nil && p.Seated) }()
	queued, noPlace := l.reserve(ctx, v.Scope, store.HeldWaiting, 1, limit)
	defer func() { queued(err == nil && joined) }()
	for _, failure := range []error{noToken, noPlace} {
		if _, full := errors.AsType[*store.LimitError](failure); failure != nil && !full {
			return p, failure
		}
	}
	vacancies := store.Vacancies{Token: noToken == nil, Waiting: noPlace == nil}
	p, joined, err = l.cfg.Store.SeatWithin(store.WithAccount(ctx, v.Scope), t, ticket, vacancies)
	switch {
	case errors.Is(err, store.ErrTooMany) && noToken != nil:
		err = noToken
	case errors.Is(err, store.ErrCrowded) && noPlace != nil:
		err = noPlace
	}
	return p, err
}
