package tracker

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// frozenAfter is how late a tick must be for this process to count as having been frozen. Agents got no answer during
// that time and are not blamed for it.
const frozenAfter = 2 * time.Second

// noticeFreezeLocked detects that this process was frozen. Whoever runs first after that calls it.
func (t *Tracker) noticeFreezeLocked(now time.Time) {
	if t.lastTick.IsZero() || now.Sub(t.lastTick) < frozenAfter {
		return
	}
	t.lastTick = now
	t.graceLocked(now)
}

// graceLocked gives agents time to report again after they could not reach this instance.
func (t *Tracker) graceLocked(now time.Time) {
	t.graceUntil = now.Add(fleet.Forgiven)
	if t.fleet != nil {
		t.fleet.Slept(now)
	}
}

// WasFrozen reports whether agents may not have reported yet what happened while this process was frozen.
func (t *Tracker) WasFrozen(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noticeFreezeLocked(now)
	return now.Before(t.graceUntil)
}

// CutOff reports whether neither an agent nor the store has been heard for longer than the heartbeat interval. read is
// when the store was last read.
func (t *Tracker) CutOff(now, read time.Time) bool {
	if t.file == nil {
		return false
	}
	long := t.file.Get().Heartbeat * 3 / 2
	t.mu.Lock()
	defer t.mu.Unlock()
	return now.Sub(t.lastBeat) > long && now.Sub(read) > long
}

// Isolate sets whether this instance is cut off. A heartbeat resets it, too. Afterwards agents get time to report
// again, unless the webhook was reached before any of them was overdue.
func (t *Tracker) Isolate(now time.Time, on bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isolated && !on {
		if due := t.fleet.Next(); !due.IsZero() && !now.Before(due) {
			t.graceLocked(now)
		}
	}
	t.isolated = on
}
