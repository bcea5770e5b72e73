package moq

import "time"

// A route that was too slow or full looks healthy again as soon as nothing crosses it. One frame from it proves nothing, so a
// broadcast that has left a route for such a reason keeps its working feed during later moves, until the new one has carried the
// track in time.

const (
	// tryoutTime is how long a new feed has to keep up. It has failed if it has not done so after half as long again.
	tryoutTime = 6 * time.Second
	// keepsUpAbove is the share of a track's bytes, in percent, that such a feed has to bring.
	keepsUpAbove = 99
	// tryoutLongest ends a tryout that has failed, if the routing table has found nothing better by then.
	tryoutLongest = 2 * tryoutTime
)

// tryout compares a joining feed with its track, from when it has caught up.
type tryout struct {
	begun   bool
	elapsed time.Duration
	wanted  uint64 // the bytes that the track has got from any feed
	brought uint64 // those that this feed has delivered, first or not
}

// onTryout reports whether the feed, which can be nil, is being compared with its track.
func (f *feed) onTryout() bool { return f != nil && f.tryout != nil && f.caughtUp }

// creditCopy counts a group that the track has all of as delivered by a feed on a tryout, since its frames will not be read.
// A group that comes later than maxLag does not count.
func (s *feedSet) creditCopy(f *feed, g *Group) {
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

// advance lets time pass, in which the track has got some bytes. It reports whether the feed is to take over, or else has failed.
func (t *tryout) advance(elapsed time.Duration, bytes uint64) (takesOver, failed bool) {
	if !t.begun { // both counts have to start at a sample
		*t = tryout{begun: true}
		return false, false
	}
	t.elapsed, t.wanted = t.elapsed+elapsed, t.wanted+bytes
	keepsUp := t.brought*100 >= t.wanted*keepsUpAbove
	if t.elapsed >= tryoutTime && keepsUp || t.elapsed >= tryoutLongest {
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
		f.tryout = new(tryout)
	}
}
