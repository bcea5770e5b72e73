//go:build e2e && linux

package diagnosis

import (
	"sync"
	"time"
)

const (
	refreshInterval = time.Second / 30
	// freezeAfter is how long a frame can stay on the screen until that is a freeze.
	freezeAfter = 500 * time.Millisecond
)

// screen shows frames at their times behind a jitter buffer, and counts what a person in front of it would notice.
// It shares no code with the product's measurements.
type screen struct {
	mu      sync.Mutex
	buffer  time.Duration
	fault   string
	queue   []time.Duration // timestamps of the frames that wait
	origin  time.Time       // when the timestamp 0 is due; zero = the buffer has to be filled first
	shown   time.Time       // when the last frame was
	refresh int
	ran     time.Time // of the last refresh
	counts  counts
}

// counts are the totals of a screen.
type counts struct {
	frames, dropped int
	freezes         int
	frozen          time.Duration // in freezes that are over
	freezing        time.Duration // in the present one
	buffered        time.Duration // now
	longestPause    time.Duration // between two refreshes, which no fault of a plan delays
}

func (c counts) allFrozen() time.Duration { return c.frozen + c.freezing }

// spoil makes the device hang or drop frames; "" repairs it.
func (s *screen) spoil(fault string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = fault
}

func (s *screen) receive(now time.Time, timestamp time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = append(s.queue, timestamp)
	// Like a live player, the screen starts again when a frame is too late, or so early that latency has built up.
	if wait := s.origin.Add(timestamp).Sub(now); s.origin.IsZero() || wait < -freezeAfter || wait > 2*s.buffer {
		s.origin, s.queue = now.Add(s.buffer-timestamp), append(s.queue[:0], timestamp)
		if wait > 0 { // it has media, so it need not fill its buffer
			s.origin = s.origin.Add(-s.buffer / 2)
		}
	}
}

// show puts the newest frame that is due on the screen.
func (s *screen) show(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refresh > 0 {
		s.counts.longestPause = max(s.counts.longestPause, now.Sub(s.ran))
	}
	s.refresh, s.ran = s.refresh+1, now
	due := 0
	for s.fault != "hang" && due < len(s.queue) && !s.origin.Add(s.queue[due]).After(now) {
		due++
	}
	s.queue = s.queue[due:]
	s.counts.buffered = time.Duration(len(s.queue)) * refreshInterval
	if s.fault == "drop" && s.refresh%4 != 0 {
		s.counts.dropped += due
		due = 0
	}
	if still := now.Sub(s.shown); !s.shown.IsZero() && still > freezeAfter {
		if s.counts.freezing == 0 {
			s.counts.freezes++
		}
		s.counts.freezing = still
	}
	if due > 0 {
		s.counts.frames++
		s.counts.frozen, s.counts.freezing = s.counts.allFrozen(), 0
		s.shown = now
	}
}

func (s *screen) read() counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counts
}
