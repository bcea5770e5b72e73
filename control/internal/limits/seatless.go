package limits

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/quota"
)

// seatless is about those who watch public streams as HLS without a token, or follow the link to a clip. They never call the API,
// so HLS servers count them, and servers are told which accounts are full. The maps are replaced, never changed.
type seatless struct {
	mu        sync.Mutex
	viewers   map[string]int64 // by scope; nil = there is no HLS server
	full      map[string]bool
	exhausted map[string]bool
}

// SetSeatless says how many watch without a token, by account; nil = the fleet has no HLS server.
func (l *Limiter) SetSeatless(viewers map[string]int64) {
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	l.seatless.viewers = viewers
}

// Seatless returns what was last given to SetSeatless.
func (l *Limiter) Seatless() map[string]int64 {
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	return l.seatless.viewers
}

// Full returns the accounts with public streams that get no new viewers; true = their present ones are cut off too.
func (l *Limiter) Full() map[string]bool {
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	return l.seatless.full
}

// Exhausted returns the accounts that have used up their traffic, and are refused for that; true = their downloads are cut off too.
func (l *Limiter) Exhausted() map[string]bool {
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	return l.seatless.exhausted
}

// findExhausted works out what Exhausted returns. traffic has the levels of accounts.
func (l *Limiter) findExhausted(traffic map[string]quota.Level) {
	limited, exhausted := l.cfg.Docs.Snapshot().Limited, make(map[string]bool)
	for scope, level := range traffic {
		if action := quota.Action(limited[scope].OverLimit); level == quota.Reached && action != quota.Warn {
			exhausted[scope] = action == quota.CutOff
		}
	}
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	l.seatless.exhausted = exhausted
}

// countViewers returns those of an account, with and without a seat.
func (l *Limiter) countViewers(ctx context.Context, now time.Time, scope string) (int64, error) {
	seated, err := l.cfg.Store.Viewers(ctx, now, scope)
	return seated + l.Seatless()[scope], err
}

// findFull works out what Full returns. traffic has the levels of accounts.
func (l *Limiter) findFull(ctx context.Context, now time.Time, traffic map[string]quota.Level) error {
	known := l.cfg.Docs.Snapshot()
	if l.Seatless() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, trafficTimeout)
	defer cancel()
	full, judged := make(map[string]bool), make(map[string]bool)
	for _, r := range known.Routes() {
		limits, limited := known.Limited[r.Scope]
		action := quota.Action(limits.OverLimit)
		if !r.Public || !limited || action == quota.Warn || judged[r.Scope] {
			continue
		}
		judged[r.Scope] = true
		if traffic[r.Scope] == quota.Reached {
			full[r.Scope] = action == quota.CutOff
		} else if limits.Viewers != nil {
			n, err := l.countViewers(ctx, now, r.Scope)
			if err != nil {
				return err
			}
			if n >= *limits.Viewers {
				full[r.Scope] = false
			}
		}
	}
	l.seatless.mu.Lock()
	defer l.seatless.mu.Unlock()
	l.seatless.full = full
	return nil
}
