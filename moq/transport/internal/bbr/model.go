package bbr

import "time"

// pathModel is what is known about the path.
type pathModel struct {
	bandwidth     [2]float64    // highest delivery rate in bytes per second: since the last probe, and before
	minRTT        time.Duration // shortest round-trip time of both periods
	srtt          time.Duration
	rttWindow     [2]span          // round-trip times in this period and the previous one
	rttWindowAt   time.Duration    // when this one began
	floor         [2]time.Duration // shortest round-trip time in this interval and the previous one
	floorAt       time.Duration
	high          int           // consecutive round-trip times near the longest
	serialization time.Duration // how long the link takes for them; an acknowledgement waits for two
}

// span has the shortest and the longest of some round-trip times; zero = there are none.
type span struct{ min, max time.Duration }

func (s *span) add(rtt time.Duration) {
	if s.max == 0 || rtt < s.min {
		s.min = rtt
	}
	s.max = max(s.max, rtt)
}

// rttWindowFor is how long a round-trip time is remembered at least, as the path can change.
const rttWindowFor = 10 * time.Second

const (
	maxNoise         = 20 * time.Millisecond
	maxSerialization = 60 * time.Millisecond
	standFor         = 200 * time.Millisecond // interval in which the queue has to be empty once
)

func (m *pathModel) bw() float64 { return max(m.bandwidth[0], m.bandwidth[1]) }

// bdp returns the bytes that fill the path without a queue, times gain.
func (m *pathModel) bdp(gain float64) int { return int(gain * m.bw() * m.minRTT.Seconds()) }

func (m *pathModel) longest() time.Duration { return max(m.rttWindow[0].max, m.rttWindow[1].max) }

// noise returns how much a round-trip time can exceed the shortest without a queue, because of
// timers, radio and the time that a slow link takes for a packet. If it varies a lot, a quarter of that counts as noise, up to a limit.
func (m *pathModel) noise() time.Duration {
	least := min(max(m.minRTT/8, 4*time.Millisecond), 8*time.Millisecond)
	return max(least, m.serialization, min((m.longest()-m.minRTT)/4, maxNoise))
}

// queue reports whether packets have waited in a round trip of this length.
func (m *pathModel) queue(rtt time.Duration) bool { return rtt > m.minRTT+m.noise() }

// bloated reports whether they have waited for longer than jitter explains.
func (m *pathModel) bloated(rtt time.Duration) bool {
	return rtt > m.minRTT+2*max(maxNoise, m.serialization)
}

// standing reports whether there has been a queue for a while.
func (m *pathModel) standing() bool { return m.floor[1] > 0 && m.queue(min(m.floor[0], m.floor[1])) }

func (m *pathModel) observe(now, rtt time.Duration) {
	m.srtt += (rtt - m.srtt) / 8
	if now-m.rttWindowAt > rttWindowFor {
		m.rttWindow, m.rttWindowAt = [2]span{{}, m.rttWindow[0]}, now
	}
	m.rttWindow[0].add(rtt)
	m.minRTT = m.rttWindow[0].min
	if m.rttWindow[1].max > 0 {
		m.minRTT = min(m.minRTT, m.rttWindow[1].min)
	}
	if now-m.floorAt > max(standFor, m.srtt) {
		m.floor, m.floorAt = [2]time.Duration{rtt, m.floor[0]}, now
	}
	m.floor[0] = min(m.floor[0], rtt)
	m.high++
	if !m.queue(rtt) || rtt-m.minRTT < (m.longest()-m.minRTT)*6/10 {
		m.high = 0
	}
}

// forget starts again with a round-trip time that is known to be without a queue.
func (m *pathModel) forget(now, rtt time.Duration) {
	m.minRTT, m.rttWindow, m.rttWindowAt = rtt, [2]span{{rtt, rtt}}, now
}

// round has the data of the current round trip.
type round struct {
	count        int           // earlier rounds
	since        time.Duration // when it began
	end          int           // it ends with the acknowledgement of a packet sent after this many bytes were delivered
	acked, lost  int           // bytes
	dropped      int           // lost bytes that a full queue probably dropped
	peak         int           // bytes lost while round trips were longest, although we did not push
	randomLoss   int           // bytes lost while they were short
	mostInFlight int
	limited      bool          // the application ran out of data
	fastest      float64       // highest delivery rate
	held         bool          // those packets arrived more slowly than they were sent
	shortest     time.Duration // shortest round-trip time

	// Set when it ends.
	heavyLoss bool // more than maxLoss was lost
	congested bool // that, or a queue has overflowed
}
