// Package holdings limits what each account may keep in the store: streams, names, keys, tokens and waiting viewers.
//
// Counting takes time in a large account, so the figures are kept in memory, follow what this instance adds, and are
// counted again now and then. A rush to several instances may exceed a limit until then.
package holdings

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
)

// A figure is counted again after maxAge, or at once if it has reached its limit, but never for more than one part in
// countShare of the time.
const (
	maxAge     = time.Second
	countShare = 20
)

// Counter is what a Limiter needs of a [store.Store].
type Counter interface {
	Held(ctx context.Context, now time.Time, scope string, what store.Holding) (int64, error)
}

// Limiter knows what accounts hold. It has a few figures for each account that has added something.
type Limiter struct {
	Store Counter

	figures sync.Map // key -> *figure
}

type key struct {
	scope string
	what  store.Holding
}

type figure struct {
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
	store.HeldWaiting: "waiting viewers",
}

// Reserve holds room for n more of something until settle is called, which is told whether they were added. If that
// would exceed most, it returns a [*store.LimitError]; 0 = no limit. settle is never nil.
func (l *Limiter) Reserve(ctx context.Context, scope string, what store.Holding, n, most int) (settle func(added bool), err error) {
	nothing := func(bool) {}
	if most == 0 {
		return nothing, nil
	}
	found, _ := l.figures.LoadOrStore(key{scope, what}, new(figure))
	f, more := found.(*figure), int64(n)
	f.mu.Lock()
	defer f.mu.Unlock()
	full := func() bool { return f.n+f.pending+more > int64(most) }
	now := time.Now()
	if age := now.Sub(f.counted); age >= countShare*f.took && (age >= maxAge || full()) {
		held, err := l.Store.Held(ctx, now, scope, what)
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
		l.figures.Delete(key{scope, what})
	}
}
