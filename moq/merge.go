package moq

import (
	"slices"
	"time"
)

const (
	// reorderWait is how long an object waits for earlier ones before it becomes a frame, and how long a group of unknown
	// length waits for more objects once a later group has begun. It covers a lost packet between continents.
	reorderWait = 500 * time.Millisecond
	// arrivingWait replaces it if the earlier object is on its way: the route changes, the start of the group is being
	// fetched, or the object has begun to arrive and its priority is not lower.
	arrivingWait = 2 * time.Second
	// shareSize is the smallest piece of payload that a frame shares with its object. Smaller ones are copied, since each
	// piece costs every viewer a write.
	shareSize = 4 << 10
)

// merger is the part of an objectSet that makes the group's frames of its objects.
type merger struct {
	next    uint64         // id after the last object that was merged or skipped
	end     Limit          // id after the last object of the group
	known   uint64         // all objects below this id are in the index
	waiting []queuedObject // whole objects in order of arrival; some may have been merged
	heads   int            // fetches of the group's start that are running

	listed     bool  // readers of frames have been offered the group
	skipped    bool  // ids have been passed over that may exist
	superseded bool  // a later group has begun
	released   bool  // one of several publishers has written to it and left in good order
	failed     error // why the frames ended early

	active time.Time // when it last changed
	wake   time.Time // when a timer fires; zero = none runs
}

type queuedObject struct {
	id       uint64
	priority uint8
	since    time.Time
}

// follows reports whether no object exists from the id next up to o.
func (s *objectSet) follows(o *Object, next uint64) bool {
	return o.ID >= next && o.ID-min(o.Gap, o.ID) <= max(next, s.known)
}

func (s *objectSet) endsAt(id uint64) { s.end = Limit{Set: true, V: max(s.end.V, id)} }

// complete reports whether every object is known to have arrived.
func (s *objectSet) complete() bool {
	return s.end.Set && s.next >= s.end.V && !s.skipped && s.failed == nil
}

func (s *objectSet) takesFrames() bool { return !s.g.finished && s.failed == nil }

// headless reports whether the frames lack their start, and nothing is fetching it.
func (s *objectSet) headless() bool { return s.g.first > 0 || s.joined && !s.listed && s.heads == 0 }

// list offers the group to readers of frames.
func (s *objectSet) list() {
	if !s.listed {
		s.listed = true
		s.g.track.arriveLocked(s.g)
	}
}

// fail ends the frames early, so that their readers do not take them for the whole group.
func (s *objectSet) fail(err error) {
	if s.takesFrames() {
		s.fork()
		s.failed, s.g.pending = err, 0
	}
}

// refuse records that an object was over a limit.
func (s *objectSet) refuse(err error) {
	s.damaged = true
	s.fail(err)
}

// queue is called when the last object of a subgroup has become whole.
func (s *objectSet) queue(sub *Group) {
	if s.lead == sub {
		return
	}
	o := &sub.objects[len(sub.objects)-1]
	s.active = s.clock.Now()
	if o.ID >= s.next && !s.g.finished {
		s.waiting = append(s.waiting, queuedObject{o.ID, o.Priority, s.active})
	} else if ref, _ := s.find(o.ID); o.Status == StatusNormal && !ref.repeated {
		s.g.track.cache.unmerged.Add(1)
	}
}

// supersede is called when a later group has begun.
func (s *objectSet) supersede() {
	if !s.superseded && !s.g.finished {
		s.superseded, s.active = true, s.clock.Now()
		s.due(s.active.Add(reorderWait))
	}
}

// merge appends the objects whose turn has come, and finishes the group after the last. With final it waits for nothing.
func (s *objectSet) merge(final bool) {
	for !s.g.finished {
		for len(s.waiting) > 0 && s.waiting[0].id < s.next {
			s.waiting = s.waiting[1:]
		}
		i := s.search(s.next)
		switch {
		case s.g.pending > 0 || len(s.waiting) == 0 || i == len(s.index):
			if !final && !s.over() {
				return
			}
			s.finish()
		case s.index[i].whole() && s.follows(s.index[i].object(), s.next):
			s.appendFrame(s.index[i])
		case final || s.overdue(s.index[i]):
			s.skipTo(s.index[i])
		default:
			return
		}
	}
}

// overdue reports whether objects have waited long enough for ref to become whole, or for those before it.
func (s *objectSet) overdue(ref objectRef) bool {
	oldest, wait := s.waiting[0], reorderWait
	rerouted := len(s.g.writers) == 0 || s.g.track.feeds.in[feedJoining] != nil
	if rerouted || s.heads > 0 || !ref.whole() && ref.object().Priority >= oldest.priority {
		wait = arrivingWait
	}
	return s.due(oldest.since.Add(wait))
}

// skipTo gives up the ids before ref, and ref itself unless it is whole.
func (s *objectSet) skipTo(ref objectRef) {
	s.skipped, s.next = true, ref.id
	if !ref.whole() {
		s.next++
	}
	if s.joined && !s.listed {
		s.g.first = int(min(s.next, MaxFrames))
	}
}

func (s *objectSet) appendFrame(ref objectRef) {
	g, mark := s.g, ref.mark()
	s.next = ref.id + 1
	if !ref.object().isFrame(uint64(mark.size)) {
		return
	}
	s.fork()
	if s.failed == nil {
		s.failed = g.beginLocked(mark.timestamp, uint64(mark.size))
	}
	if s.failed != nil {
		g.track.cache.unmerged.Add(1)
		return
	}
	for piece := range ref.payload {
		if g.pending -= uint64(len(piece)); len(piece) < shareSize {
			g.appendLocked(piece, int(min(g.pending, shareSize)))
		} else {
			g.chunks, g.size = append(g.chunks, piece), g.size+len(piece)
		}
	}
	s.list()
}

// interrupted reports whether the group waits for another route.
func (s *objectSet) interrupted() bool { return len(s.g.writers) == 0 && !s.released }

// idle reports whether no stream is open, and nothing has arrived for a while.
func (s *objectSet) idle() bool {
	return len(s.open) == 0 && !s.interrupted() && s.due(s.active.Add(reorderWait))
}

// over reports whether no more objects are expected.
func (s *objectSet) over() bool {
	switch {
	case s.end.Set && s.next >= s.end.V && s.g.pending == 0:
		return true
	case !s.end.Set && !s.superseded, s.interrupted():
		return false
	case len(s.open) == 0:
		return s.idle()
	}
	written := slices.ContainsFunc(s.open, func(sub *Group) bool { return sub.sub.writers > 0 })
	return !written && s.due(s.active.Add(overlap))
}

// finish ends the group's frames. Objects that come later still reach the readers of subgroups.
func (s *objectSet) finish() {
	for _, sub := range slices.Clone(s.open) {
		if sub.sub.writers == 0 && !sub.sub.overtaken {
			s.abandon(sub, ErrCancelled)
		}
	}
	if s.damaged && s.closed == 0 && len(s.open) == 0 && s.datagrams == nil { // every stream was reset
		s.fail(ErrCancelled)
	}
	if s.lead != nil && !s.lead.endedLocked() {
		s.fork()
	}
	if s.complete() {
		s.list() // it may be empty
	}
	s.waiting = nil
	s.g.finishLocked()
	s.g.track.feeds.settle()
}

// due reports whether a time has come. If not, the merge runs again then.
func (s *objectSet) due(at time.Time) bool {
	wait := at.Sub(s.clock.Now())
	if wait > 0 && (s.wake.IsZero() || at.Before(s.wake)) {
		s.wake = at
		s.clock.AfterFunc(wait, func() {
			t := s.g.track
			t.mu.Lock()
			if s.wake.Equal(at) {
				s.wake = time.Time{}
			}
			if !s.g.finished {
				t.changedLocked(s.g, nil, false)
			}
			t.mu.Unlock()
			t.cache.enforce()
		})
	}
	return wait <= 0
}
