package cmcd

import (
	"cmp"
	"slices"
	"time"
)

const (
	// holdFor is how long a report waits for those before it. A player sends each in a request of its own, and all at once
	// when its connection is back.
	holdFor = 2 * time.Second
	// maxHeld is how many reports wait.
	maxHeld = 16
	// driftPerMille is how much slower than ours a player's clock may run.
	driftPerMille = 1
)

// sequencer puts the reports of a session in order, and drops those that it has had. The zero value is ready for use.
type sequencer struct {
	begun          bool
	sequence, time int64 // of the last report that was released
	held           []Report
	heldSince      time.Time
}

// add takes reports, and returns how many of them are new.
func (q *sequencer) add(now time.Time, reports []Report) (fresh int) {
	for _, r := range reports {
		if q.passed(r) || slices.Contains(q.held, r) {
			continue
		}
		if len(q.held) == 0 {
			q.heldSince = now
		}
		q.held = append(q.held, r)
		fresh++
	}
	slices.SortStableFunc(q.held, func(a, b Report) int {
		return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Time, b.Time))
	})
	return fresh
}

// passed reports whether r is no later than the last report that was released. It takes both sn and ts to tell: clocks get set
// back, and hls.js counts from 0 again under the same sid when it loads another playlist.
func (q *sequencer) passed(r Report) bool {
	if r.Sequence == absent {
		return q.begun && r.Time < q.time
	}
	return q.begun && r.Sequence <= q.sequence && r.Time <= q.time
}

// release returns the reports that need not wait any longer, in order.
func (q *sequencer) release(now time.Time) (due []Report) {
	for len(q.held) > 0 {
		r := q.held[0]
		if q.missesSome(r) && len(q.held) <= maxHeld && now.Sub(q.heldSince) < holdFor {
			q.held = slices.Clone(q.held) // frees those that were released
			return due
		}
		q.held = q.held[1:]
		if !q.passed(r) {
			q.begun, q.sequence, q.time = true, r.Sequence, r.Time
			due = append(due, r)
		}
	}
	q.held = nil
	return due
}

// expire ends the wait of the reports that are held.
func (q *sequencer) expire() { q.heldSince = time.Time{} }

// missesSome reports whether reports before r have yet to come. Totals make up for those, so a report with bsda does not wait.
func (q *sequencer) missesSome(r Report) bool {
	if r.StalledMs != absent {
		return false
	}
	if !q.begun {
		return r.Sequence > 0
	}
	return r.Sequence > q.sequence+1
}

// clock translates a player's times to ours. The report that took the least time to arrive gives the difference.
// The zero value is ready for use.
type clock struct {
	offset         int64 // what to add to the player's time
	at             int64 // when the offset was last adjusted; 0 = never
	sequence, time int64 // of the newest report
}

// observe notes that a report has arrived at now, in Unix milliseconds.
func (c *clock) observe(now int64, r Report) {
	setBack := r.Sequence > c.sequence && r.Time < c.time
	if c.at == 0 || setBack {
		c.offset = now - r.Time
	}
	c.offset = min(c.offset+(now-c.at)*driftPerMille/1000, now-r.Time)
	c.at = now
	if setBack || r.Time >= c.time {
		c.sequence, c.time = r.Sequence, r.Time
	}
}
