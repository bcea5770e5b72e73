package launch

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// ErrHung is in the error of a program that was killed because it no longer answered.
var ErrHung = errors.New("hung")

const (
	probePeriod  = time.Second
	probeTimeout = 30 * time.Second // a late answer is a sign of life too
	// workingCPU is the CPU time per probePeriod from which a process is working. The timers of a deadlocked one use less.
	workingCPU = probePeriod / 20
)

// How long a program may stay silent.
const (
	idleLimit  = 10 * time.Second // if it is stopped, or does nothing
	busyLimit  = 2 * time.Minute  // if it works, or waits for a CPU or a disk
	startLimit = 10 * time.Minute // if it has never answered and does nothing, as while a database server migrates its store
)

// silence decides whether a process hangs. It counts rounds and reads no clock, so the time in which the whole machine was suspended,
// or the supervisor got no CPU itself, counts for nothing.
type silence struct {
	answered             bool          // ever
	total, idle, stopped time.Duration // the latest rounds without an answer, those among them without work, and those in which it was stopped
	cpu                  time.Duration // the process had used at the last round
}

// round takes what was seen in one probePeriod, and returns why the process has to be replaced; nil = it does not.
func (s *silence) round(answered bool, a proc.Activity) error {
	working := a.Busy || a.CPU-s.cpu >= workingCPU
	if answered {
		*s = silence{answered: true, cpu: a.CPU}
		return nil
	}
	extend := func(d time.Duration, goesOn bool) time.Duration {
		if goesOn {
			return d + probePeriod
		}
		return 0
	}
	s.cpu, s.total, s.idle, s.stopped = a.CPU, s.total+probePeriod, extend(s.idle, !working), extend(s.stopped, a.Stopped)
	switch {
	case s.stopped >= idleLimit:
		return fmt.Errorf("%w: it was stopped for %v", ErrHung, s.stopped)
	case s.answered && (s.idle >= idleLimit || s.total >= busyLimit):
		return fmt.Errorf("%w: it did not answer for %v", ErrHung, s.total)
	case s.idle >= startLimit:
		return fmt.Errorf("%w: it did not start within %v", ErrHung, s.total)
	}
	return nil
}

// watch probes a process until it hangs, which is an error, or ctx ends.
func (s Service) watch(ctx context.Context, p *Process) error {
	ctx, cancel := context.WithCancel(ctx)
	var probing sync.WaitGroup
	defer probing.Wait()
	defer cancel()
	var answered atomic.Bool
	probing.Go(func() {
		for range timing.Ticks(ctx, probePeriod) {
			limited, cancel := context.WithTimeout(ctx, probeTimeout)
			if s.Alive(limited) {
				answered.Store(true)
			}
			cancel()
		}
	})
	var quiet silence
	began, steady := time.Now(), false
	for now := range timing.Ticks(ctx, probePeriod) {
		heard := answered.Swap(false)
		var activity proc.Activity
		if !heard { // so the first silent round counts as work
			activity = activityOf(p)
		}
		if err := quiet.round(heard, activity); err != nil {
			return err
		}
		if heard && !steady && now.Sub(began) >= s.MaxAgain && s.Steady != nil {
			steady = true
			s.Steady()
		}
	}
	return nil
}

// activityOf takes a process for busy on a system that does not tell.
func activityOf(p *Process) proc.Activity {
	activity, err := proc.ReadActivity(p.PID())
	if err != nil {
		return proc.Activity{Busy: true}
	}
	return activity
}
