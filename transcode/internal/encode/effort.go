package encode

import (
	"sync"
	"time"
)

// startGrace is how long after its first packet a process may still skip groups, to catch up with what came while it started.
const startGrace = 3 * time.Second

// Effort says how an encoder has kept up since its last report.
type Effort struct {
	CPU time.Duration // that its ffmpeg has used
	// OwesSince is since when ffmpeg has returned nothing although it should have; zero = it owes nothing, or is still starting.
	OwesSince time.Time
	// Dropped counts the times that it skipped groups because ffmpeg was too slow.
	Dropped int64
}

// effortMeter makes the Effort of one process. A nil *effortMeter measures nothing.
type effortMeter struct {
	mu      sync.Mutex
	effort  Effort
	cpu     time.Duration // at the last report
	begunAt time.Time     // of the first packet that came out
	behind  time.Duration // the time spent waiting for ffmpeg, less that spent waiting for the source
}

func (m *effortMeter) update(change func()) {
	if m != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		change()
	}
}

// fed notes how long it took to get a sample from the source, and to pass it to ffmpeg.
func (m *effortMeter) fed(reading, writing time.Duration) {
	m.update(func() { m.behind = min(max(0, m.behind-reading)+writing, 2*maxLag) })
}

// emitted notes a packet from ffmpeg.
func (m *effortMeter) emitted(now time.Time) {
	m.update(func() {
		if m.begunAt.IsZero() {
			m.begunAt = now
		}
		m.effort.OwesSince = time.Time{}
	})
}

// owes notes whether ffmpeg should return a packet.
func (m *effortMeter) owes(now time.Time, owes bool) {
	m.update(func() {
		switch {
		case !owes || m.begunAt.IsZero():
			m.effort.OwesSince = time.Time{}
		case m.effort.OwesSince.IsZero():
			m.effort.OwesSince = now
		}
	})
}

// skipped notes a gap in the source. If ffmpeg has kept up, the source itself was late or damaged.
func (m *effortMeter) skipped(now time.Time) {
	m.update(func() {
		if m.behind >= maxLag/2 && !m.begunAt.IsZero() && now.Sub(m.begunAt) >= startGrace {
			m.effort.Dropped++
		}
	})
}

// take returns the effort since the last call. cpu is all that the process has used; 0 = unknown.
func (m *effortMeter) take(cpu time.Duration) (e Effort) {
	m.update(func() {
		e = m.effort
		e.CPU = max(0, cpu-m.cpu)
		m.cpu, m.effort.Dropped = max(m.cpu, cpu), 0
	})
	return e
}
