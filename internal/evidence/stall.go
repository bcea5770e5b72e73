package evidence

import "time"

// JitterBuffer is the buffer of the player that a [StallMeter] stands for.
const JitterBuffer = 500 * time.Millisecond

const (
	// bufferedFrames lengthens the buffer for a track with few frames a second.
	bufferedFrames = 4
	// steadyFrames is how many frames a track needs before its pauses count, and maxFrameInterval how far apart they can be.
	// Chat and catalogs never get that far.
	steadyFrames     = 10
	maxFrameInterval = 2 * time.Second
	// playbackSpeed is in percent of real time. Playing a little slowly refills the buffer, and allows for clocks that drift.
	playbackSpeed = 98
	// maxReordering is how far timestamps can go back before they count as a new timeline.
	maxReordering = 5 * time.Second
)

// StallMeter measures for how long a live player would have had no frame of one track to show. It counts a pause, frames
// that come more slowly than they play, and frames that the sender has left out. The zero value is ready for use.
type StallMeter struct {
	last     time.Time     // of the last call
	reached  time.Duration // the highest timestamp so far
	playhead time.Duration
	interval time.Duration // the usual one between frames
	frames   int           // since the start of the timeline, up to steadyFrames
	pending  int           // frames that have not raised reached yet
	stalled  time.Duration // since the last Take
}

// Advance notes that frames have arrived, up to the timestamp reached. Call it for each frame, or at least every 100 ms.
func (m *StallMeter) Advance(now time.Time, reached time.Duration, frames int) {
	if m.frames == 0 || reached < m.reached-maxReordering {
		m.play(now)
		*m = StallMeter{last: now, reached: reached, playhead: reached - JitterBuffer, frames: min(frames, 1), stalled: m.stalled}
		return
	}
	m.play(now)
	m.pending += frames
	if reached <= m.reached {
		return
	}
	m.learnInterval((reached-m.reached)/time.Duration(max(m.pending, 1)), max(m.pending, 1))
	m.reached, m.pending = reached, 0
	if m.Steady() {
		m.playhead = max(m.playhead, reached-m.buffer())
	}
}

// learnInterval follows the track's frame rate. Once the track is steady, it takes about a hundred late frames to lengthen the
// buffer, so that a fault does not pass for a lower frame rate.
func (m *StallMeter) learnInterval(interval time.Duration, frames int) {
	if m.Steady() {
		m.interval += (min(interval, 2*m.interval+time.Millisecond) - m.interval) / 64
		return
	}
	if interval > maxFrameInterval {
		m.frames, m.interval = 1, 0
		return
	}
	m.frames = min(m.frames+frames, steadyFrames)
	m.interval = max(m.interval, interval)
}

// Steady reports whether frames have followed each other closely enough for their pauses to count.
func (m *StallMeter) Steady() bool { return m.frames >= steadyFrames }

func (m *StallMeter) buffer() time.Duration { return max(JitterBuffer, bufferedFrames*m.interval) }

// play moves the playhead to now, and counts the time for which it has no frames.
func (m *StallMeter) play(now time.Time) {
	elapsed := max(0, now.Sub(m.last))
	m.last = now
	if !m.Steady() {
		return
	}
	m.playhead += elapsed * playbackSpeed / 100
	if missing := m.playhead - m.reached; missing > 0 {
		m.stalled += missing * 100 / playbackSpeed
		m.playhead = m.reached
	}
}

// Take returns the time stalled since the last call, including that of a stall that goes on.
func (m *StallMeter) Take(now time.Time) (stalled time.Duration) {
	m.play(now)
	stalled, m.stalled = m.stalled, 0
	return stalled
}

// RoundUp returns a round trip in milliseconds. One of less than a millisecond becomes 1, since 0 means unknown.
func RoundUp(rtt time.Duration) int64 { return (rtt + time.Millisecond - 1).Milliseconds() }
