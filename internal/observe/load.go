package observe

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// pulse is how often the meter shows that its process runs. It reads the CPU times at every second pulse.
	pulse = 100 * time.Millisecond
	// warmUp is the time that a value of busy is an average of. Values from a shorter time are left out.
	warmUp = time.Second
)

// LoadMeter measures the load of this process. The zero value is ready for use, and safe for concurrent use.
type LoadMeter struct {
	mu     sync.Mutex
	ran    time.Time // when the process was last seen to run; zero while Run does not
	paused time.Duration
	busy   float64
}

// Run measures until ctx ends. It returns nil.
func (m *LoadMeter) Run(ctx context.Context) error {
	var (
		load   admission.Load
		pulses int
	)
	cpus, began := proc.FindCPUs(), time.Now()
	m.setRan(began)
	defer m.setRan(time.Time{})
	for range timing.Ticks(ctx, pulse) {
		var busy float64
		if pulses++; pulses%2 == 1 {
			busy, _ = load.Observe(ReadUsage(cpus))
		}
		m.mu.Lock()
		now := time.Now() // a tick has the time at which it was due
		m.runsLocked(now)
		if now.Sub(began) > warmUp {
			m.busy = max(m.busy, busy)
		}
		m.mu.Unlock()
	}
	return nil
}

func (m *LoadMeter) setRan(at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ran = at
}

// runsLocked notes that the process runs at now, and counts the pause before that.
func (m *LoadMeter) runsLocked(now time.Time) {
	if m.ran.IsZero() || now.Before(m.ran) {
		return
	}
	if gap := now.Sub(m.ran); gap >= evidence.JitterBuffer {
		m.paused += gap
	}
	m.ran = now
}

// Take returns the load since the last call. That includes a pause which has only just ended, so now must come from the clock
// and not from a ticker.
func (m *LoadMeter) Take(now time.Time) evidence.Load {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.runsLocked(now)
	load := evidence.Load{Busy: math.Round(m.busy*100) / 100, PausedMs: m.paused.Milliseconds()}
	m.busy, m.paused = 0, 0
	return load
}
