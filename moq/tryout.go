package moq

import (
	"math"
	"slices"
	"time"
)

// A route that was too slow or full looks healthy again as soon as nothing crosses it. One frame from it proves nothing, so a
// broadcast that has left a route for such a reason keeps its working feed during later moves, until the new one has carried the
// track in time. Bytes alone do not show that: a link that only just fits holds back the end of a group for most of a second, and
// then catches up. So the feed must also bring each frame in time, throughout.

const (
	// tryoutTime is how long a new feed has to keep up. It has failed if it has not done so after half as long again.
	tryoutTime = 6 * time.Second
	// keepsUpAbove is the share of a track's bytes, in percent, that such a feed has to bring.
	keepsUpAbove = 99
	// lateAfter is how much longer than its quickest frame such a feed may take for another one.
	lateAfter = 300 * time.Millisecond
	// longestDetour is how much of a steady delay is put down to a longer path. More is a backlog that the link does not work off.
	longestDetour = 200 * time.Millisecond
	// tryoutLongest ends a tryout that has failed, if the routing table has found nothing better by then.
	tryoutLongest = 2 * tryoutTime
)

// tryout compares a joining feed with its track, from when it has caught up.
type tryout struct {
	begun   bool
	elapsed time.Duration
	wanted  uint64 // the bytes that the track has got from any feed
	brought uint64 // those that this feed has delivered, first or not

	groups   map[uint64]frameCounts
	owed     []owedFrame   // the oldest first
	quickest time.Duration // the least that the feed has been behind the track; valid if timed
	timed    bool
	lateAt   time.Duration // the value of elapsed when a frame was last late
}

// frameCounts is how many frames of a group had begun in the track at the last sample, and have in the feed on a tryout.
type frameCounts struct{ track, feed int }

// owedFrame is a frame that the track has, and the feed on a tryout has not brought yet.
type owedFrame struct {
	position
	since time.Duration // a value of tryout.elapsed
}

func newTryout() *tryout { return &tryout{groups: make(map[uint64]frameCounts)} }

// onTryout reports whether the feed, which can be nil, is being compared with its track.
func (f *feed) onTryout() bool { return f != nil && f.tryout != nil && f.caughtUp }

// creditCopy counts a group that the track has all of as delivered by a feed on a tryout, since its frames will not be read.
// A group that comes later than maxLag does not count.
func (s *feedSet) creditCopy(f *feed, g *Group) {
	if g.finished {
		f.noteFrame(position{g.Sequence, math.MaxInt})
	}
	if f.onTryout() && g.finished && g.Sequence > f.target.group && s.t.lastLocked().arrivedAt.Sub(g.arrivedAt) <= maxLag {
		for _, frame := range g.frames {
			f.deliver(g.Sequence, uint64(frame.size))
		}
	}
}

// deliver counts bytes of a group, if the feed is on a tryout and the group is not from before it.
func (f *feed) deliver(group, bytes uint64) {
	if f.onTryout() && group >= f.target.group {
		f.tryout.brought += bytes
	}
}

// noteFrame records that the feed, which can be nil, has begun a frame.
func (f *feed) noteFrame(at position) {
	if f == nil || f.tryout == nil {
		return
	}
	counts := f.tryout.groups[at.group]
	counts.feed = max(counts.feed, min(at.frame, math.MaxInt-1)+1)
	f.tryout.groups[at.group] = counts
}

// expect notes the newest frame that the track has of a group.
func (t *tryout) expect(newest position) {
	if counts := t.groups[newest.group]; newest.frame >= counts.track {
		counts.track = newest.frame + 1
		t.groups[newest.group], t.owed = counts, append(t.owed, owedFrame{newest, t.elapsed})
	}
}

// checkOwed forgets the frames that the feed has brought or will never bring, and notes whether any other is late.
func (t *tryout) checkOwed() {
	t.owed = slices.DeleteFunc(t.owed, func(o owedFrame) bool {
		age, brought := t.elapsed-o.since, t.groups[o.group].feed > o.frame
		if brought && (!t.timed || age < t.quickest) {
			t.quickest, t.timed = age, true
		}
		if !brought && age >= min(t.quickest, longestDetour)+lateAfter {
			t.lateAt = t.elapsed
		}
		return brought || age >= joinTimeout
	})
}

// advanceTryout is [tryout.advance] for a feed of the track.
func (s *feedSet) advanceTryout(f *feed, elapsed time.Duration, bytes uint64) (takesOver, failed bool) {
	for _, g := range s.t.framed[indexOf(s.t.framed, f.target.group):] {
		f.tryout.expect(position{g.Sequence, g.largestLocked(false)})
	}
	return f.tryout.advance(elapsed, bytes)
}

// advance lets time pass, in which the track has got some bytes. It reports whether the feed is to take over, or else has failed.
func (t *tryout) advance(elapsed time.Duration, bytes uint64) (takesOver, failed bool) {
	if !t.begun { // both counts have to start at a sample
		t.begun, t.brought = true, 0
		return false, false
	}
	t.elapsed, t.wanted = t.elapsed+elapsed, t.wanted+bytes
	t.checkOwed()
	keepsUp := t.brought*100 >= t.wanted*keepsUpAbove
	if t.elapsed-t.lateAt >= tryoutTime && keepsUp || t.elapsed >= tryoutLongest {
		return true, false
	}
	return false, t.elapsed >= tryoutTime+tryoutTime/2
}

// tryoutDelay returns how far the track would be behind if it depended on the feed that is on a tryout; 0 = none is.
func (s *feedSet) tryoutDelay() time.Duration {
	f := s.in[feedJoining]
	if f == nil || f.tryout == nil || f.tryout.brought >= f.tryout.wanted {
		return 0
	}
	t := f.tryout
	return time.Duration(float64(t.elapsed) * float64(t.wanted-t.brought) / float64(t.wanted))
}

// tryOut puts a feed that has just been opened on a tryout, if it is to replace another. A track with layers or datagrams cannot
// tell how much a feed should bring.
func (s *feedSet) tryOut(f *feed) {
	if f.state == feedJoining && !s.t.layered && s.t.datagrams.count == 0 && !s.t.IsReplay() {
		f.tryout = newTryout()
	}
}
