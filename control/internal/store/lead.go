package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"
)

// leadPeriod is the interval at which an instance requests or renews the lead.
const leadPeriod = 2 * time.Second

// lease is how long the lead lasts without renewal. An instance that is frozen or cut off loses it then, even if the
// database still considers its connections alive.
const lease = 10 * time.Second

// Leads reports whether this instance does what must be done once, such as sending an alert. With an SQLite file it
// always does. If the store has been unreachable for a while, every instance leads: twice is better than never.
func (s *database) Leads() bool { return s.Term() != 0 }

// Many reports whether several instances may share the store.
func (s *database) Many() bool { return s.postgres }

// Term is 0 while this instance does not lead, and a new number each time it starts to: another instance may have led
// in between.
func (s *database) Term() uint64 {
	if !s.postgres {
		return 1
	}
	s.lead.mu.Lock()
	defer s.lead.mu.Unlock()
	if !s.lead.leads(time.Now()) {
		return 0
	}
	return s.lead.term
}

// Lead requests and renews the lead until ctx ends, then releases it. Run it once.
func (s *database) Lead(ctx context.Context) error {
	if !s.postgres {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	me := rand.Text()
	tick := time.NewTicker(leadPeriod)
	defer tick.Stop()
	for {
		s.askLead(ctx, me)
		select {
		case <-tick.C:
		case <-ctx.Done():
			s.leave(context.WithoutCancel(ctx), me)
			return context.Cause(ctx)
		}
	}
}

// Yield lets another instance lead, because this one cannot do its part.
func (s *database) Yield() {
	s.lead.mu.Lock()
	defer s.lead.mu.Unlock()
	s.lead.yielded = time.Now()
}

// yields reports whether this instance should not request the lead.
func (s *database) yields() bool {
	s.lead.mu.Lock()
	defer s.lead.mu.Unlock()
	return within(time.Now(), s.lead.yielded)
}

// askLead requests the lead once and records the result.
func (s *database) askLead(ctx context.Context, me string) {
	if s.yields() {
		s.leave(ctx, me)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leadPeriod)
	defer cancel()
	began := time.Now()
	holds, err := affected(s.write.ExecContext(ctx, `INSERT INTO notes AS n (name, value, at_ms)
		VALUES ('leader', $1, CAST(EXTRACT(EPOCH FROM clock_timestamp()) * 1000 AS BIGINT))
		ON CONFLICT (name) DO UPDATE SET value = excluded.value, at_ms = excluded.at_ms
		WHERE n.value = excluded.value OR ABS(excluded.at_ms - n.at_ms) >= $2`, me, lease.Milliseconds()))
	s.lead.mu.Lock()
	defer s.lead.mu.Unlock()
	if err != nil {
		err = cmp.Or(ctx.Err(), err)
	}
	s.lead.take(began, time.Now(), holds > 0, err)
}

// leave releases the lead.
func (s *database) leave(ctx context.Context, me string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, _ = s.write.ExecContext(ctx, `DELETE FROM notes WHERE name = 'leader' AND value = $1`, me) // otherwise the lease expires
}

// lead is what an instance knows about the leader.
type lead struct {
	mu sync.Mutex // guards the following fields; only for Store

	term     uint64
	holds    bool      // latest response of the store
	answered time.Time // time of that request; zero = none
	failing  time.Time // since when the store does not respond; zero = it does
	failed   time.Time // last failed request
	silent   bool      // a request has timed out since the last response
	yielded  time.Time // when Yield was last called
}

// take records a response of the store.
func (l *lead) take(asked, now time.Time, holds bool, err error) {
	before := l.leads(now)
	switch {
	case err == nil:
		l.holds, l.answered, l.failing = holds, asked, time.Time{}
	case l.failing.IsZero():
		l.failing, l.failed = now, now
	default:
		l.failed = now
	}
	l.silent = err != nil && (l.silent || errors.Is(err, context.DeadlineExceeded))
	if !before && l.leads(now) {
		l.term++
	}
}

// leads is false if no request was made for a while: another instance may lead by now. A leader that is refused stays one, since the
// database is then down for all, and the alert about that is due just when the lease runs out. One that gets no answer may be cut off.
func (l *lead) leads(now time.Time) bool {
	stays := l.holds && !l.silent && within(l.failing, l.answered) && !within(now, l.yielded)
	if !l.failing.IsZero() && (stays || l.failed.Sub(l.failing) >= lease) {
		return within(now, l.failed)
	}
	return l.holds && within(now, l.answered) && !within(now, l.yielded)
}

// within reports whether less than a lease has passed, by the monotonic and by the wall clock: the former stops while a
// machine sleeps.
func within(now, since time.Time) bool {
	return now.Sub(since) < lease && now.Round(0).Sub(since.Round(0)) < lease
}
