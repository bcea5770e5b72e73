package media

import "time"

const (
	// clockSlack is by how much the clock of a catalog may be wrong before another catalog corrects it.
	clockSlack = 20 * time.Millisecond
	// A sample that arrives early proves the clock wrong, so that is corrected soon. Late ones may only have been delayed: they
	// count if none has been on time for long.
	correctEarly, correctLate = time.Second, 30 * time.Second

	// tsPeriod is when the 33 bits of a transport stream's timestamps wrap around: 26.5 hours.
	tsPeriod = 1 << 33
	// maxEncoderDelay is how old a timestamp can be and still count as the time of day.
	maxEncoderDelay = 5 * time.Second
)

// wallClock estimates the time of day at a broadcast's time 0, from which players compute their latency. It goes by the sample
// that was delayed least: encoders hold back their first ones, and their clocks drift.
type wallClock struct {
	zero     time.Time // as published; zero = no sample yet
	earliest time.Time // the best estimate
	since    time.Time // of the samples from here on
}

// observe takes a sample with its timestamp in the source and in the broadcast, and reports whether zero has changed.
func (c *wallClock) observe(now time.Time, source, published time.Duration) bool {
	zero := captured(now, source).Add(-published)
	if c.zero.IsZero() {
		*c = wallClock{zero, zero, now}
		return true
	}
	if zero.Before(c.earliest) {
		c.earliest = zero
	}
	wrong, wait := c.earliest.Sub(c.zero), correctLate
	if wrong < -clockSlack {
		wait = correctEarly
	}
	if now.Sub(c.since) < wait {
		return false
	}
	changed := wrong.Abs() > clockSlack
	if changed {
		c.zero = c.earliest
	}
	c.earliest, c.since = zero, now
	return changed
}

// captured returns when a sample that arrives now was taken. Only a source whose timestamps are Unix time says so, in a transport
// stream with the bits that fit. For others the encoder's delay is unknown, and the answer is now.
func captured(now time.Time, timestamp time.Duration) time.Time {
	ticks := (now.UnixMilli() - timestamp.Milliseconds()) * (LiveClock / 1000) & (tsPeriod - 1)
	if delay := time.Duration(ticks) * time.Second / LiveClock; delay < maxEncoderDelay {
		return now.Add(-delay)
	}
	return now
}

// hang returns the clock for a catalog; nil = not known yet.
func (c *wallClock) hang() *hangClock {
	if c.zero.IsZero() {
		return nil
	}
	return &hangClock{Wall: c.zero.Sub(time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)).Microseconds(), Timescale: 1_000_000}
}
