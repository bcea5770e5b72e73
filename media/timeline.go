package media

import "time"

// timeline places the samples of all tracks on one clock that never goes back, whatever the source's own does when it
// starts anew, wraps around or jumps.
type timeline struct {
	begun  bool
	offset time.Duration // of our time to the source's
	end    time.Duration // of the latest sample, in our time
	at     time.Time     // when that came
	breaks int           // how often the offset has changed
	broken bool          // the next sample starts anew, whatever its time
}

const (
	// firstTime is where a broadcast begins: pictures may be shown before the first of them is decoded.
	firstTime = time.Second
	// backward and forward are how far a track's time may go back or on from one sample to the next until that is taken for
	// another beginning.
	backward, forward = time.Second, 10 * time.Second
	// leastGap is that of a source which begins anew at once, such as a file that is repeated: a picture's time.
	leastGap = time.Second / 30
)

// trackTime is a track's place on the timeline.
type trackTime struct {
	begun  bool
	offset time.Duration // of our time to the source's
	last   time.Duration // of the sample before, in the source's time
	breaks int           // of the timeline when the track took its offset
}

// place returns the offset for a sample of t at dts. Each track keeps its offset until its own time jumps: samples that are
// late when the source starts anew still belong to what was before.
func (l *timeline) place(now time.Time, dts time.Duration, t *trackTime) time.Duration {
	if !l.begun {
		l.begun, l.broken, l.offset = true, false, firstTime-dts
	}
	if !t.begun || dts < t.last-backward || dts > t.last+forward {
		rewound := t.begun && dts < t.last && t.breaks == l.breaks // as the first of the tracks
		// Between slides the time leaps, too, but our clock has gone about as far.
		paused := (dts+l.offset-l.end-now.Sub(l.at)).Abs() < forward/2 && dts+l.offset > l.end
		if rewound || l.broken || !l.fits(dts) && !paused {
			l.offset, l.broken = l.end+max(now.Sub(l.at), leastGap)-dts, false
			l.breaks++
		}
		t.offset, t.breaks = l.offset, l.breaks
	}
	t.begun, t.last = true, dts
	if at := dts + t.offset; at >= l.end {
		l.end, l.at = at, now
	}
	return t.offset
}

// fits says whether the newest offset suits a track that begins, as another has already moved it. Tracks begin side by side, but
// not together.
func (l *timeline) fits(dts time.Duration) bool {
	at := dts + l.offset
	return at > l.end-3*backward && at < l.end+forward
}
