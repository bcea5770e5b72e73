package moq

import (
	"math"
	"slices"
	"sync/atomic"
	"time"
)

// feed is one source of a track. While the broadcast switches to another route, a track has two:
// the old one continues until the new one delivers, and after that only with groups that the new
// one does not have. Those may not have started to arrive yet, as the new feed can start later than
// requested. Guarded by track.mu.
type feed struct {
	source  Source        // nil for tracks of this process
	demandC chan struct{} // has a token when the demand has changed
	resume  *Start        // where to continue for readers that were there before; nil: where they want
	retired bool          // a newer feed delivers: this one only finishes its open groups
	open    int           // unfinished groups of this feed
	due     Limit         // first group that it should deliver, if it replaces another feed
	lowest  uint64        // lowest group delivered; MaxUint64 before the first
	since   time.Time     // when it took over; zero = it has not, or the time is unknown
	alone   bool          // groups that it has left out so far will not come
}

// overlap is how long an old feed continues for groups that the new one left out, and how long an
// interrupted group waits to be continued while newer ones arrive. Such groups are already on their
// way, unless the publisher has left them out.
const overlap = time.Second

func newFeed(s Source) *feed {
	return &feed{source: s, demandC: make(chan struct{}, 1), lowest: math.MaxUint64}
}

func (f *feed) signal() {
	select {
	case f.demandC <- struct{}{}:
	default:
	}
}

// moveLocked adds a feed that takes over as soon as it delivers. It returns nil if the track
// already has one from that source.
func (t *Track) moveLocked(to Source) *feed {
	if t.twin != nil && t.twin.source == to {
		t.promoteLocked()
		t.stranded = false
		t.trimFeedsLocked()
		return nil
	}
	for _, f := range t.feeds {
		if f.source == to && !f.retired {
			t.dropFeedsLocked(f)
			t.stranded = false
			return nil
		}
	}
	f := newFeed(to)
	if f.resume = t.resumeLocked(); f.resume != nil {
		f.due = Limit{Set: true, V: f.resume.Group}
	}
	t.feeds, t.stranded = append(t.feeds, f), false
	t.trimFeedsLocked()
	return f
}

// trimFeedsLocked drops the oldest feed if the track has switched again before the last switch was
// complete.
func (t *Track) trimFeedsLocked() {
	for len(t.feeds) > 2 {
		t.dropFeedLocked(t.feeds[0])
	}
}

// resumeLocked returns where a new feed has to start: at the oldest incomplete group, or after the
// newest one. nil: nothing has arrived yet.
func (t *Track) resumeLocked() *Start {
	for _, g := range t.groups {
		if !g.finished {
			return &Start{Kind: StartAt, Group: g.Sequence}
		}
	}
	if last := t.lastLocked(); last != nil {
		return &Start{Kind: StartAt, Group: last.Sequence + 1}
	}
	return nil
}

// takeOverLocked retires all feeds older than f, which has started a group.
func (t *Track) takeOverLocked(f *feed, sequence uint64) {
	f.lowest = min(f.lowest, sequence)
	for _, older := range t.feeds {
		if older == f || f == t.twin {
			return
		}
		older.retired = true
	}
}

// refusesLocked reports whether a group of f is not wanted because a newer feed delivers it.
// Of two feeds one can be so late that the other's copy has come and gone.
func (t *Track) refusesLocked(f *feed, sequence uint64) bool {
	if t.twin != nil && sequence < t.start.gone && t.findLocked(sequence) == nil {
		return true
	}
	return f.retired && (!slices.Contains(t.feeds, f) || sequence >= t.feeds[len(t.feeds)-1].lowest)
}

// gapLocked reports whether the newest feed has left out groups that an older one may still
// deliver.
func (t *Track) gapLocked() bool {
	f := t.feeds[len(t.feeds)-1]
	if f.alone || !f.due.Set || f.lowest <= f.due.V {
		return false
	}
	here := indexOf(t.groups, f.lowest) - indexOf(t.groups, f.due.V)
	return uint64(here) < f.lowest-f.due.V
}

// overlapLocked stops waiting for such groups after a while.
func (t *Track) overlapLocked(f *feed, now time.Time) {
	switch {
	case len(t.feeds) < 2 || f != t.feeds[len(t.feeds)-1]:
	case f.since.IsZero():
		f.since = now
	case now.Sub(f.since) >= overlap:
		f.alone = true
		t.settleFeedsLocked()
	}
}

// giveUpLocked ends interrupted groups below sequence, which has just arrived, after they have
// waited long enough to be continued. Readers may be waiting for their end.
func (t *Track) giveUpLocked(sequence uint64, now time.Time) {
	for g, since := range t.broken {
		switch {
		case g.Sequence >= sequence:
		case since.IsZero():
			t.broken[g] = now
		case now.Sub(since) >= overlap:
			t.removeLocked(g, ErrCancelled)
			t.notifyLocked()
		}
	}
}

// abandonLocked ends unfinished groups that only an old feed was delivering, once they are too old
// for all readers. The new source does not send such groups, see [Subscription.Overdue].
func (t *Track) abandonLocked() {
	if len(t.feeds) < 2 && len(t.broken) == 0 || t.info == nil || t.wanted.Subscribers == 0 {
		return
	}
	budget := t.info.units(max(min(t.wanted.MaxAge, t.info.MaxAge), finishGrace))
	for i := 0; i < len(t.groups) && t.staleLocked(t.groups[i], budget); {
		if g := t.groups[i]; g.finished || slices.ContainsFunc(g.writers, func(f *feed) bool { return !f.retired }) {
			i++
		} else {
			t.removeLocked(g, ErrExpired)
			t.settleFeedsLocked()
		}
	}
}

// settleFeedsLocked drops retired feeds that have nothing to add.
func (t *Track) settleFeedsLocked() {
	if len(t.feeds) < 2 || t.gapLocked() {
		return
	}
	for _, f := range slices.Clone(t.feeds) {
		if f.retired && !t.soleWriterLocked(f) {
			t.dropFeedLocked(f)
		}
	}
}

// soleWriterLocked reports whether f is the only writer of a group.
func (t *Track) soleWriterLocked(f *feed) bool {
	return f.open > 0 && slices.ContainsFunc(t.groups, func(g *Group) bool {
		return len(g.writers) == 1 && g.writers[0] == f
	})
}

// dropFeedLocked ends a feed.
func (t *Track) dropFeedLocked(f *feed) {
	f.retired = true
	if f == t.twin {
		t.twin = nil
	}
	t.feeds = slices.DeleteFunc(t.feeds, func(o *feed) bool { return o == f })
	for _, g := range t.groups {
		g.leaveLocked(f)
	}
	f.signal()
}

// rejectLocked ends all feeds except that of the last trusted source, which continues.
func (t *Track) rejectLocked(proven Source) {
	for _, f := range slices.Clone(t.feeds) {
		if f.source == proven {
			f.retired = false
		} else {
			t.dropFeedLocked(f)
		}
	}
}

// dropFeedsLocked ends all feeds except keep, which can be nil, and the twin.
func (t *Track) dropFeedsLocked(keep *feed) {
	t.dropTwinLocked()
	for _, f := range slices.Clone(t.feeds) {
		if f != keep {
			t.dropFeedLocked(f)
		}
	}
}

// otherFeedLocked reports whether another feed may deliver what f does not. Fetched groups do not
// come from feeds.
func (t *Track) otherFeedLocked(f *feed) bool {
	return f != nil && (t.twin != nil && t.twin != f || slices.ContainsFunc(t.feeds, func(o *feed) bool { return o != f && !o.retired }))
}

// probation is how long after a switch a source may deliver only old data: relays whose routes form
// a loop pass on what each of them still has.
const probation = 2 * time.Second

// trial tells whether a broadcast's new source has yet to prove that it leads to the publisher.
// When a publisher disappears, relays fall back to each other's routes, which are about to end as
// well. Their subscriptions can then form a loop that keeps itself alive. So when no route is left,
// subscriptions to a source on trial end.
type trial struct {
	until atomic.Pointer[time.Time] // from then on new groups can only come from the publisher; nil = no trial
}

// begin starts a trial when the source changes.
func (t *trial) begin(now time.Time) {
	until := now.Add(probation)
	t.until.Store(&until)
}

// groupArrived is called when a group starts to arrive.
func (t *trial) groupArrived(now time.Time) {
	if until := t.until.Load(); until != nil && !now.Before(*until) {
		t.until.CompareAndSwap(until, nil)
	}
}

func (t *trial) runs() bool { return t.until.Load() != nil }
