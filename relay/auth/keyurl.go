package auth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/token"
)

// How often keys are requested. Cache-Control decides between these bounds.
const (
	minAsk     = 10 * time.Second // also after a failure, and for a kid that we do not know
	defaultAsk = time.Minute
	maxAsk     = time.Hour
	firstAsk   = time.Second // after the first failure, where there are no keys yet; it doubles up to minAsk
)

// keyURL is a key document at a URL. It is requested only when a connection needs it: the cached keys
// are stale, or lack the kid. One connection makes the request; others wait only if the cached
// keys do not do. If the server fails, the last valid keys stay in use.
type keyURL struct {
	log    *slog.Logger
	asking chan struct{}   // holds one token while somebody asks
	from   *source.Address // for the holder of that token

	mu     sync.Mutex // guards the rest
	set    *token.KeySet
	fresh  time.Time // until then set need not be asked for again
	asked  time.Time
	err    error // of the last ask
	gone   bool  // the last answer was 404 or 410
	failed int   // asks in a row that brought no keys
}

func newKeyURL(address string, client *http.Client, log *slog.Logger) *keyURL {
	return &keyURL{log: log, asking: make(chan struct{}, 1), from: source.NewAddress(address, client, token.MaxKeyBytes)}
}

func (u *keyURL) get(ctx context.Context, now time.Time, kid string) (*token.KeySet, error) {
	set, due := u.state(now, kid)
	lacking := set == nil || !has(set, kid)
	if (due || lacking) && u.enter(ctx, lacking) {
		u.askIfDue(ctx, now, kid)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.set == nil {
		return nil, u.err
	}
	return u.set, nil
}

func has(set *token.KeySet, kid string) bool { return kid == "" || set.Has(kid) }

// state returns the cached keys and whether to request newer ones.
func (u *keyURL) state(now time.Time, kid string) (set *token.KeySet, due bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	good := u.set != nil && now.Before(u.fresh) && has(u.set, kid)
	return u.set, !good && now.Sub(u.asked) >= u.pauseLocked()
}

// pauseLocked returns the minimum time between two requests. It is shorter before the first answer,
// because nobody can connect until then.
func (u *keyURL) pauseLocked() time.Duration {
	if u.set != nil || u.gone || u.failed == 0 {
		return minAsk
	}
	return backoff.After(u.failed, firstAsk, minAsk)
}

// enter takes the right to make a request, and waits for it only if wait is set.
func (u *keyURL) enter(ctx context.Context, wait bool) bool {
	select {
	case u.asking <- struct{}{}:
		return true
	default:
	}
	if !wait {
		return false
	}
	select {
	case u.asking <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// askIfDue makes the request, unless another connection did meanwhile, and gives up the right to.
func (u *keyURL) askIfDue(ctx context.Context, now time.Time, kid string) {
	defer func() { <-u.asking }()
	if _, due := u.state(now, kid); due {
		u.ask(ctx, now)
	}
}

// ask makes the request. It does not end with the connection that needs it, because others wait for
// the answer, too.
func (u *keyURL) ask(ctx context.Context, now time.Time) {
	u.mu.Lock()
	u.asked = now
	u.mu.Unlock()
	r, err := fetch(context.WithoutCancel(ctx), u.from)
	var set *token.KeySet
	if err == nil && !r.Same {
		if set, err = parseKeyFile(r.Body); err != nil {
			u.from.Forget()
			err = fmt.Errorf("get %s: %w", u.from, err)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.err = err
	status, answered := errors.AsType[*source.StatusError](err)
	u.gone = answered && (status.Status == http.StatusNotFound || status.Status == http.StatusGone)
	u.failed++
	if err != nil {
		u.log.Warn(notRead, "source", u.from.String(), "err", err)
		return
	}
	u.failed = 0
	life, ok := source.Lifetime(r.Header, now)
	if !ok {
		life = defaultAsk
	}
	u.fresh = now.Add(min(max(life, minAsk), maxAsk))
	if set != nil {
		u.set = set
	}
}

// fetchTimeout bounds one request for keys or to the auth API.
const fetchTimeout = 10 * time.Second

// fetch requests the document at an address. Errors contain the address without the query, which may hold credentials.
func fetch(ctx context.Context, from *source.Address) (source.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	r, err := from.Get(ctx)
	if err != nil {
		err = fmt.Errorf("get %s: %w", from, err)
	}
	return r, err
}
