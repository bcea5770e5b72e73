package source

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// fetcher reads an address, and makes no request while the last response is fresh.
type fetcher struct {
	at             *Address
	timeout        time.Duration
	floor, ceiling time.Duration // limits of the interval between requests
	log            *slog.Logger

	life   time.Duration // of the latest response
	fresh  time.Time     // until then no request is needed; by the monotonic clock
	warned bool
}

// early is subtracted from lifetimes, because checks are never exactly one period apart.
const early = time.Second

var errTimeout = errors.New("timed out")

func (f *fetcher) shares() bool { return true }

func (f *fetcher) refuse() {
	f.at.Forget()
	f.fresh = time.Time{}
}

func (f *fetcher) read(ctx context.Context) (answer, error) {
	began := time.Now()
	if began.Before(f.fresh) {
		return answer{cached: true, every: f.life}, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, f.timeout, errTimeout)
	defer cancel()
	r, err := f.at.Get(ctx)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return answer{}, err
	}
	if !r.Same || r.Header.Get("Cache-Control") != "" || r.Header.Get("Expires") != "" { // a 304 need not repeat them (RFC 9111, section 3.2)
		f.life = f.lifetime(r)
	}
	f.fresh = began.Add(f.life - early)
	return answer{docs: [][]byte{r.Body}, every: f.life}, nil
}

func (f *fetcher) lifetime(r Reply) time.Duration {
	life, odd := lifetime(r.Header, time.Now(), f.floor, f.ceiling)
	if odd != "" && !f.warned {
		f.warned = true
		f.log.Warn("cache lifetime cannot be followed; using another",
			"reason", odd, "cacheControl", clip(r.Header.Get("Cache-Control")), "dur", max(life, f.floor))
	}
	return life
}
