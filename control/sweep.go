package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// Intervals at which seats are checked and expired rows are deleted.
const (
	sweepPeriod = time.Second
	prunePeriod = time.Minute
)

// sweep ends seats and deletes expired rows until ctx ends.
func (s *Server) sweep(ctx context.Context) error {
	var clock clockJumps
	began := time.Now()
	var pruned time.Time
	troubled := began // after an outage, waiting viewers keep their places as long as after a response
	for now := range timing.Ticks(ctx, sweepPeriod) {
		passed := now.Sub(began)
		if by := clock.observe(now.Round(0).Sub(began.Round(0)), passed); by != 0 { // Round(0) strips the monotonic reading
			s.log.Warn("the clock of this machine was set", "dur", by.Round(time.Second))
		}
		if !s.docs.Ready() || !clock.settled(passed) {
			continue
		}
		if s.tracker.WasFrozen(now) {
			troubled = now
			continue
		}
		if !s.docs.Stable(now) {
			troubled = now
		}
		if err := s.endSeats(ctx, now); err != nil {
			troubled = now
			s.log.Debug("seats not checked", "err", err)
		}
		if now.Sub(pruned) < prunePeriod || now.Sub(troubled) < store.Doze {
			continue
		}
		pruned = now
		if err := s.bookStorage(ctx, now); err != nil && ctx.Err() == nil {
			s.warn(now, "storage", "", "size of recordings not added to usage yet", "err", err)
		}
		if err := s.prune(ctx, now); err != nil {
			s.log.Debug("store not pruned", "err", err)
		}
	}
	return context.Cause(ctx)
}

func (s *Server) endSeats(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	agreed, err := s.store.Earlier(ctx, now)
	if err != nil {
		return err
	}
	for more := 1; more > 0 && s.docs.Stable(now); { // the turns of viewers who came together end together
		if more, err = s.store.EndTurns(ctx, agreed); err != nil {
			return err
		}
	}
	for absent := s.tracker.Absent(now); len(absent) > 0; {
		some := absent[:min(len(absent), store.AbsentBatch)]
		again, err := s.store.EndAllAbsent(ctx, agreed, some, s.tracker.IsLive)
		if err != nil {
			for _, id := range absent {
				s.tracker.Recheck(id, now.Add(-store.Absence))
			}
			return err
		}
		for _, id := range again {
			s.tracker.Recheck(id, now)
		}
		absent = absent[len(some):]
	}
	return s.viewers.seatArrivals(ctx)
}

func (s *Server) bookStorage(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	agreed, err := s.store.Earlier(ctx, now)
	if err != nil {
		return err
	}
	return s.store.Ledger().BookStorage(ctx, agreed)
}

func (s *Server) prune(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if err := s.docs.RotateKey(ctx); err != nil {
		return err
	}
	agreed, err := s.store.Earlier(ctx, now)
	if err != nil {
		return err
	}
	if ahead := now.Sub(agreed); ahead > maxSkew {
		s.warn(now, "clock", "", "the clock of this machine is ahead of the database's; all instances need the same time", "dur", ahead.Round(time.Second))
	}
	if err := s.store.Ledger().RollUp(ctx, agreed.Add(-s.cfg.UsageHoursKeep)); err != nil {
		return err
	}
	if err := s.store.OnAir().Prune(ctx, agreed); err != nil {
		return err
	}
	forgotten, err := s.store.ForgetWithdrawals(ctx, agreed, store.MaxWithdrawals)
	if err != nil {
		return err
	}
	s.metrics.withdrawalsForgotten.Add(float64(forgotten))
	return s.store.Prune(ctx, agreed, agreed.Add(-s.cfg.UsageKeep))
}

// A clock that is wrong for a moment must not cost all viewers their seats: an ended seat does not come back.
const (
	minJump   = time.Minute     // smaller differences are normal drift
	jumpGrace = 5 * time.Minute // nothing is ended for this long after the clock was set forward
)

// clockJumps detects that the clock was set.
type clockJumps struct {
	off   time.Duration // total adjustment since the start
	until time.Duration // nothing may be ended before this, counted from the start
}

// observe takes the time since the start by the wall clock and by the monotonic clock. It returns by how much the clock
// was set since the last call.
func (l *clockJumps) observe(clock, passed time.Duration) (by time.Duration) {
	by = clock - passed - l.off
	if by.Abs() < minJump {
		return 0
	}
	l.off += by
	l.until = 0
	if by > 0 {
		l.until = passed + jumpGrace
	}
	return by
}

// settled reports whether the clock can be trusted again.
func (l *clockJumps) settled(passed time.Duration) bool { return passed >= l.until }
