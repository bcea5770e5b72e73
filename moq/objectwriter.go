package moq

import (
	"errors"
	"math"
	"slices"
)

// objectStream is what a GroupWriter needs to write to an objectSet.
type objectStream struct {
	Subgroup
	in   *Group // the sequence that it writes; nil while it skips what another stream has delivered
	next uint64 // id after the last object
	head Limit  // set if it fetches the start of the group, to the id after that
	done bool

	from     *CopyRules // the subscription that it belongs to; can be nil
	first    objectRef  // a whole earlier copy of the current object; in is nil if there is none
	differed bool       // see GroupWriter.Differed
}

// Subgroup starts a stream of objects, which are written with BeginObject. If another feed has started the subgroup, it is
// continued. Errors are those of GroupAt.
func (w *TrackWriter) Subgroup(sequence uint64, h Subgroup, clock Clock) (*GroupWriter, error) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	stream := &objectStream{Subgroup: h, next: h.First, from: w.feed.subscription}
	if g := t.findLocked(sequence); g != nil && g.set == nil { // it began on a route that carries only frames
		if h.ID != 0 || h.First != 0 && !h.Partial {
			return nil, ErrMalformed
		}
		return w.groupLocked(sequence, int(min(h.First, MaxFrames)), stream)
	}
	g, err := w.objectGroupLocked(sequence, clock)
	if err != nil {
		return nil, err
	}
	g.set.joined = g.set.joined || h.Joined || h.Partial
	return &GroupWriter{g: g, feed: w.feed, stream: stream}, nil
}

// objectGroupLocked returns a group of objects with the feed among its writers.
func (w *TrackWriter) objectGroupLocked(sequence uint64, clock Clock) (*Group, error) {
	t := w.t
	g := t.findLocked(sequence)
	if err := w.admitLocked(sequence, g != nil); err != nil {
		return nil, err
	}
	switch {
	case g == nil:
		g = t.newObjectGroupLocked(sequence, clock)
		t.insertLocked(g)
		t.cache.charge(g, groupOverhead)
	case g.set == nil:
		return nil, ErrMalformed
	}
	if !g.finished && !slices.Contains(g.writers, w.feed) {
		g.joinLocked(w.feed)
		t.feeds.settle()
		t.feeds.arrived(w.feed, sequence, clock.Now())
	}
	return g, nil
}

func (t *Track) newObjectGroupLocked(sequence uint64, clock Clock) *Group {
	g := &Group{Sequence: sequence, track: t, arrivedAt: clock.Now()}
	g.set = &objectSet{g: g, clock: clock, arrival: t.arrived, late: sequence < t.start.gone}
	return g
}

// Head returns a writer for the fetched objects below an id, of a group that the feed has joined in the middle. They
// complete the group's frames and answer fetches. It returns nil if the group does not lack its start.
func (w *TrackWriter) Head(sequence, below uint64) *GroupWriter {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	g := w.t.findLocked(sequence)
	if g == nil || g.set == nil || g.finished || g.set.next > 0 {
		return nil
	}
	g.set.heads++
	return &GroupWriter{g: g, stream: &objectStream{head: Limit{Set: true, V: below}}}
}

// RefuseObject records that the session has dropped an object of a group because it was too large.
func (w *TrackWriter) RefuseObject(sequence uint64, clock Clock) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	if g, err := w.objectGroupLocked(sequence, clock); err == nil {
		g.set.refuse(ErrFrameTooLarge)
		w.t.changedLocked(g, nil, false)
	}
}

// WriteEndOfTrack publishes a stream whose only object, number 0, has StatusEndOfTrack. That makes no group.
func (w *TrackWriter) WriteEndOfTrack(sequence uint64, h Subgroup, clock Clock) error {
	if err := w.SetEnd(sequence); err != nil {
		return err
	}
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.endMarked || t.err != nil {
		return t.err
	}
	t.endMarked = true
	marker := GroupWriter{g: t.newObjectGroupLocked(sequence, clock), stream: &objectStream{Subgroup: h}}
	defer t.notifyLocked()
	return marker.beginObjectLocked(0, 0, Object{Status: StatusEndOfTrack})
}

// BeginObject is BeginFrame for an object. Ids must ascend. A writer from Subgroup sets the subgroup and priority; one for
// a fetched group takes all objects from the start of the group. It returns ErrDuplicate if the rest of the subgroup is
// already there.
func (w *GroupWriter) BeginObject(timestamp, size uint64, o Object) error {
	g := w.g
	g.track.mu.Lock()
	defer g.track.mu.Unlock()
	w.feed.noteFrame(position{g.Sequence, frameOf(o.ID)})
	switch {
	case g.set != nil && w.holdLocked(timestamp, size, o):
		return nil
	case g.set != nil:
		return w.beginObjectLocked(timestamp, size, o)
	case w.stream == nil:
		w.stream, w.at = &objectStream{Subgroup: Subgroup{EndsGroup: true}}, -g.first
	}
	switch {
	case !o.isFrame(size):
		w.stream.EndsGroup = w.stream.EndsGroup || o.Status.Final()
		return nil
	case o.ID < w.stream.next:
		return ErrMalformed
	case !g.backfill && o.ID != uint64(g.first+w.at):
		return ErrDuplicate
	}
	w.stream.next = o.ID + 1
	err := w.beginLocked(timestamp, size)
	if g.backfill && len(g.objects) < len(g.frames) {
		g.objects = append(g.objects, o)
		g.noted += objectSlot + len(o.Properties)
	}
	return err
}

func (w *GroupWriter) beginObjectLocked(timestamp, size uint64, o Object) error {
	s, stream := w.g.set, w.stream
	switch {
	case w.g.err != nil:
		return w.g.err
	case stream.done:
		return ErrCancelled
	case w.left > 0:
		return ErrWrongSize
	case o.ID < stream.next:
		return ErrMalformed
	case stream.head.Set:
		s.known = max(s.known, o.ID) // a fetch leaves out only what does not exist
	default:
		o.Subgroup, o.Priority = stream.ID, stream.Priority
		w.g.track.classifyLocked(w.feed, &o, o.ID > stream.next || stream.First > 0 && !stream.Partial)
	}
	fresh, err := w.locateLocked(&o, size)
	if fresh {
		err = w.addLocked(timestamp, size, o)
	}
	if err != nil {
		return err
	}
	w.at, w.left, stream.next = w.at+1, size, o.ID+1
	if fresh && size == 0 {
		s.queue(stream.in)
	}
	if fresh && o.Status.Final() {
		s.finishSubgroup(stream.in)
	}
	w.deliveredLocked()
	return nil
}

// locateLocked moves the writer to the place of an object. fresh: no other stream has begun it.
func (w *GroupWriter) locateLocked(o *Object, size uint64) (fresh bool, err error) {
	s, stream := w.g.set, w.stream
	ref, found := s.find(o.ID)
	if err := w.checkHeaderLocked(o, size, ref, found); err != nil {
		return false, err
	}
	if in := stream.in; in != nil && !in.endedLocked() && !in.sub.hidden && w.at == len(in.objects) {
		if !found || ref.in.sub.hidden || ref.in.sub.ID != stream.ID || ref.in.sub.reset != nil {
			return true, nil
		}
		s.resetLater(in)
	}
	switch {
	case stream.head.Set:
		if found {
			w.attachLocked(nil, 0)
		}
		return !found, nil
	case !found || ref.in.sub.hidden || o.Status.Final() && ref.in.sub.ID != stream.ID:
		w.attachLocked(nil, 0)
		if prev, ok := s.find(o.ID - 1); ok && prev.continuedBy(stream.ID) {
			w.attachLocked(prev.in, len(prev.in.objects))
		}
		return true, nil
	case (o.Status == StatusDoesNotExist) != (ref.object().Status == StatusDoesNotExist): // it can cease to exist
		stream.differed = true
		w.attachLocked(nil, 0)
	case uint64(ref.mark().size) != size || ref.in.sub.ID != stream.ID:
		return false, stream.from.conflict(ref.from)
	case ref.in.finished && w.g.finished && !stream.from.same(ref.from) && !w.feed.onTryout(): // otherwise the copies are compared, or counted
		stream.next = ref.in.objects[len(ref.in.objects)-1].ID + 1
		w.deliveredLocked()
		return false, ErrDuplicate
	case ref.in.endedLocked():
		w.attachLocked(nil, 0)
	default:
		w.attachLocked(ref.in, int(ref.frame))
	}
	return false, nil
}

// continuedBy reports whether the next object of a subgroup can be appended after r.
func (r objectRef) continuedBy(subgroup uint64) bool {
	return !r.in.sub.hidden && !r.in.endedLocked() && !r.in.sub.overtaken && r.in.sub.ID == subgroup && int(r.frame) == len(r.in.objects)-1 && r.whole()
}

// attachLocked makes the writer continue at a frame of a sequence, which can be nil.
func (w *GroupWriter) attachLocked(in *Group, frame int) {
	if old := w.stream.in; old != nil {
		old.sub.writers--
		if old != in && old.err == nil {
			w.g.set.publish(old)
		}
	}
	if w.stream.in, w.at = in, frame; in != nil {
		in.sub.writers++
	}
}

// addLocked begins an object that the group does not have.
func (w *GroupWriter) addLocked(timestamp, size uint64, o Object) error {
	s := w.g.set
	err := s.reserve(size, &o)
	if err == nil && w.stream.in == nil {
		err = w.openLocked(o.ID)
	}
	if err == nil {
		err = s.add(w.stream.in, w.stream.from, timestamp, size, o)
	}
	if err != nil {
		s.refuse(err)
	}
	return err
}

// openLocked starts a sequence with the object first.
func (w *GroupWriter) openLocked(first uint64) error {
	s, h := w.g.set, w.stream.Subgroup
	if w.stream.head.Set {
		w.attachLocked(s.hiddenSequence(), 0)
		return nil
	}
	// Before draft 18 a stream does not say that it resumes its subgroup.
	resumes := s.damaged && slices.ContainsFunc(s.subgroups, func(g *Group) bool { return g.sub.ID == h.ID && g.sub.First < first })
	h.Partial, h.First = h.Partial || first > h.First || resumes, first
	sub, err := s.openSubgroup(h)
	w.attachLocked(sub, 0)
	return err
}

// closeSubgroupLocked handles the FIN of a stream of objects.
func (w *GroupWriter) closeSubgroupLocked() error {
	s, stream := w.g.set, w.stream
	switch {
	case stream.done:
		return nil
	case stream.head.Set:
		s.known = max(s.known, stream.head.V)
	case stream.next == stream.First && len(s.subgroups) == 0: // an empty group
		if err := w.openLocked(stream.First); err != nil {
			return err
		}
	}
	if in := stream.in; in != nil && !in.endedLocked() && !in.sub.hidden {
		if w.at != len(in.objects) {
			return ErrWrongSize
		}
		s.finishSubgroup(in)
	}
	w.detachLocked()
	return nil
}

func (w *GroupWriter) detachLocked() {
	w.attachLocked(nil, 0)
	if w.stream.done = true; w.stream.head.Set {
		w.g.set.heads--
	}
}

// leaveSubgroupLocked handles the early end of a stream of objects. lost: so has its route, and another may follow.
func (w *GroupWriter) leaveSubgroupLocked(err error, lost bool) {
	g, t, s, in := w.g, w.g.track, w.g.set, w.stream.in
	if w.stream.done {
		return
	}
	w.detachLocked()
	switch {
	case in == nil && !lost && !errors.Is(err, ErrDuplicate):
		t.omitLocked(w.feed, g.Sequence, w.stream.Subgroup, err)
	case in == nil || in.endedLocked() || in.sub.overtaken:
	case in.sub.writers > 0:
		in.sub.aborted = w.feed
	case in.sub.hidden || g.finished:
		s.abandon(in, err)
	case lost || w.feed.state == feedEnded: // the stream has ended with its subscription
	case t.feeds.besides(w.feed) && (!in.sub.aborted.live() || in.sub.aborted == w.feed):
		in.sub.aborted, s.active = w.feed, s.clock.Now()
	case in.sub.EndsGroup && !t.layered && len(s.subgroups) == 1: // like a group of frames, it can be requested again
		t.reported = t.largestObjectLocked() // its objects still exist
		t.removeLocked(g, err)
		t.notifyLocked()
	default:
		s.resetSubgroup(in, err)
	}
	if lost {
		g.leaveLocked(w.feed)
	}
	t.changedLocked(g, nil, false)
	t.feeds.settle()
}

// classifyLocked records whether an object has more to it than its frame. gap: its stream has left out ids before it.
func (t *Track) classifyLocked(f *feed, o *Object, gap bool) {
	if o.Status != StatusNormal {
		return
	}
	t.layered = t.layered || gap || o.Subgroup != 0 || o.Datagram && (o.ID != 0 || !o.EndsGroup)
	more := t.layered || len(o.Properties) > 0 || t.info != nil && o.Priority != t.info.Priority
	if more && !t.extended.Load() {
		t.extended.Store(true)
	}
	f.extended = f.extended || more || !o.Stamped // a frame always has a timestamp
}

// frameOf returns an object's id as the frame of a position.
func frameOf(id uint64) int { return int(min(id, math.MaxInt)) }
