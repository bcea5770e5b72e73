package source

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/logging"
)

// Run updates the value until ctx ends, and returns its cause. It starts with a check, unless the source is an address
// that Load has already requested. Until there is a first value it checks more often. Run it once.
func (s *Source[T]) Run(ctx context.Context) error {
	defer s.watch.close()
	tick := time.NewTicker(s.cfg.Period)
	defer tick.Stop()
	settle := time.NewTimer(time.Hour)
	settle.Stop()
	defer settle.Stop()
	soon := time.NewTimer(time.Hour)
	defer soon.Stop()

	var burst debounce
	if !s.reader.shares() || s.checks.Load() == 0 {
		s.refresh(ctx)
	}
	period := s.cfg.Period
	for tries := 0; ; tries++ {
		if next := s.period(); next != period {
			period = next
			tick.Reset(period)
		}
		soon.Stop()
		if s.value.Load() == nil {
			soon.Reset(backoff.After(tries+1, firstWait, s.cfg.Period))
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
			s.refresh(ctx)
		case <-soon.C:
			s.refresh(ctx)
		case <-settle.C:
			burst.clear()
			s.refresh(ctx)
		case _, ok := <-s.watch.events():
			s.onWatchEvent(ok, &burst, settle)
		case _, ok := <-s.watch.errors(): // usually an overflow, so events were lost
			s.onWatchEvent(ok, &burst, settle)
		}
	}
}

// period returns the time between checks. If the value asks for a shorter one, that grows back to Config.Period while
// checks fail.
func (s *Source[T]) period() time.Duration {
	v := s.value.Load()
	if v == nil || s.cfg.PeriodOf == nil {
		return s.cfg.Period
	}
	period := cmp.Or(s.cfg.PeriodOf(*v), s.cfg.Period)
	if status := s.Status(); status.Err != nil {
		period = max(period, time.Since(status.FailingSince))
	}
	return min(period, s.cfg.Period)
}

// firstWait is the time until the second check if the first one brought no value. It doubles up to the period. Programs
// that start together need each other within moments.
const firstWait = time.Second

// onWatchEvent schedules a check after an event, and closes the watcher if its channel is closed.
func (s *Source[T]) onWatchEvent(ok bool, burst *debounce, settle *time.Timer) {
	if !ok {
		s.watch.close()
		s.noteWatch(errors.New("file watcher ended"))
		return
	}
	settle.Reset(time.Until(burst.add(time.Now())))
}

// refresh updates the watched directories and then checks. In this order no change is missed.
func (s *Source[T]) refresh(ctx context.Context) {
	if len(s.watch.files) > 0 {
		s.noteWatch(s.watch.arm())
	}
	if err := s.Load(ctx); err != nil && ctx.Err() == nil {
		s.logFailure(err)
	}
}

// logFailure logs why the old value stays in use. Load returns the error instead.
func (s *Source[T]) logFailure(err error) {
	line := s.cfg.Lines.Unreadable
	if _, ok := errors.AsType[*refusal](err); ok {
		line = s.cfg.Lines.refused(err)
	}
	if repeats, ok := s.failures.Allow(time.Now(), "", logging.Steady(err.Error())); ok {
		s.cfg.Log.Warn(line, "source", s.from, "err", err, "repeats", repeats)
	}
}

// noteWatch records whether notifications work, and logs when they stop.
func (s *Source[T]) noteWatch(err error) {
	s.mu.Lock()
	known := s.unwatched
	s.unwatched = err != nil
	s.status.Watching = err == nil
	s.mu.Unlock()
	if err != nil && !known {
		s.cfg.Log.Warn(s.cfg.Lines.Unwatched, "source", s.from, "err", err)
	}
}
