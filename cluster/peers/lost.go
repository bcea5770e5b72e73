package peers

import (
	"slices"
	"time"
)

// Bounds of the search for relays that gossip has dropped.
const (
	maxLost       = 256              // relays that are remembered
	lostPerSweep  = 4                // dials
	lostMaxWait   = 10 * time.Minute // between two dials of one relay
	lostRetention = 24 * time.Hour
)

// Lost remembers the relays that gossip has dropped, and says when to dial them again. They may be behind a partition,
// with nobody left who could introduce the two sides. The zero value is ready.
type Lost struct {
	relays []*lostRelay // in the order in which they were dropped
}

type lostRelay struct {
	entry       Entry
	since, next time.Time
}

// Add remembers a relay, if necessary in place of the one that was lost first.
func (l *Lost) Add(now time.Time, e Entry) {
	l.Remove(e.Key)
	if len(l.relays) == maxLost {
		l.relays = slices.Delete(l.relays, 0, 1)
	}
	l.relays = append(l.relays, &lostRelay{entry: e, since: now, next: now})
}

// Remove forgets a relay.
func (l *Lost) Remove(k Key) {
	l.relays = slices.DeleteFunc(l.relays, func(r *lostRelay) bool { return r.entry.Key == k })
}

// Due returns the relays to dial now, the most overdue first. Call it every Sweep. Each then waits for a tenth of the
// time that it has been lost.
func (l *Lost) Due(now time.Time) (due []Entry) {
	l.relays = slices.DeleteFunc(l.relays, func(r *lostRelay) bool { return now.Sub(r.since) > lostRetention })
	byNext := func(a, b *lostRelay) int { return a.next.Compare(b.next) }
	for _, r := range slices.SortedStableFunc(slices.Values(l.relays), byNext) {
		if r.next.After(now) || len(due) == lostPerSweep {
			break
		}
		r.next = now.Add(min(now.Sub(r.since)/10, lostMaxWait))
		due = append(due, r.entry)
	}
	return due
}
