package moq

import "sort"

// A track may have many thousands of readers on many processors, and each looks at it several times
// for every frame. So the writer publishes snapshots, which never change, and readers that keep up
// use those without a shared lock. Whatever a snapshot cannot answer is looked up under Track.mu.

// groupSnapshot is what readers see of a group. Its slices share their arrays with the group, which
// only appends to them.
type groupSnapshot struct {
	frames   []frameMark
	sealed   [][]byte // all chunks but the last
	tail     []byte   // the last one, which may grow
	notes    []frameNote
	objects  []Object
	size     uint32
	whole    int // frames that have all of their payload
	afterEnd uint64
	finished bool
	idle     bool // its only subgroup ended a while ago, but nothing has said that the group ends there
	err      error
}

// emptyGroup is the snapshot of a group that has not been flushed yet.
var emptyGroup groupSnapshot

// publishLocked makes what has been written visible.
func (g *Group) publishLocked() {
	data := g.storage()
	s := &groupSnapshot{
		frames: data.frames, notes: g.notes, objects: g.objects, size: uint32(data.size), whole: len(data.frames),
		afterEnd: g.afterEnd, finished: g.finished, err: g.failureLocked(),
	}
	s.idle = g.set != nil && g.set.closed > 0 && !g.track.layered && g.set.idle()
	if n := len(data.chunks); n > 0 {
		s.sealed, s.tail = data.chunks[:n-1], data.chunks[n-1]
	}
	if data.pending > 0 {
		s.whole--
	}
	g.published.Store(s)
}

func (g *Group) snapshot() *groupSnapshot {
	if s := g.published.Load(); s != nil {
		return s
	}
	return &emptyGroup
}

// restState is the state for a cursor that has read all of s.
func (s *groupSnapshot) restState() State {
	if s.finished {
		return Done
	}
	return Open
}

// note returns the note of the frame with that index, or nil.
func (s *groupSnapshot) note(frame int) []byte {
	i := sort.Search(len(s.notes), func(i int) bool { return s.notes[i].frame >= frame })
	if i < len(s.notes) && s.notes[i].frame == frame {
		return s.notes[i].data
	}
	return nil
}

// recentGroups is how many groups a reader can be behind and still find the next in a snapshot:
// 160 ms of audio that has a group for each frame.
const recentGroups = 8

// trackSnapshot is what readers that keep up need of a track. The fields are those of Track.
type trackSnapshot struct {
	arrived, reached uint64
	recent           [recentGroups]*Group // the last arrivals, by their number modulo the length
	datagrams        uint64               // how many there have been
	end              uint64
	ended            bool
	over             bool // it is complete, or has ended early
}

// publishLocked makes changes of the track visible.
func (t *Track) publishLocked() {
	old := t.published.Load()
	s := trackSnapshot{
		arrived: t.arrived, reached: t.reached, recent: old.recent, datagrams: t.datagrams.count,
		end: t.end, ended: t.ended, over: t.complete || t.err != nil,
	}
	if s.arrived > old.arrived { // by one, as arriveLocked publishes each
		s.recent[old.arrived%recentGroups] = newest(t.arrivals)
	}
	if s != *old {
		t.published.Store(new(s))
	}
}

// emptyTrack is the first snapshot of every track.
var emptyTrack trackSnapshot

// nextPublished is nextLocked for the usual cases: nothing is new, or a reader that keeps up takes
// the next group from its start. known is false for all others. The caller holds s.mu.
func (s *Subscription) nextPublished(inTime bool) (r GroupReader, ok, known bool) {
	at := s.t.published.Load()
	switch {
	case s.recall:
		return r, false, false
	case s.next >= at.arrived:
		return r, false, true
	case !inTime || at.arrived-s.next > recentGroups || s.next < s.joined:
		return r, false, false
	}
	g := at.recent[s.next%recentGroups]
	if !s.reads(g) {
		s.advance(g)
		return s.nextPublished(inTime)
	}
	partly := g.first > 0 || s.opts.Start.Kind == StartAt && g.Sequence == s.opts.Start.Group || s.endsWithin(g)
	if partly || g.Sequence < max(s.floor, s.sinceFloor) || !s.inOrder(g) || s.aboveLocked(g) || g.snapshot().err != nil {
		return r, false, false
	}
	// The group has just been written, so its place in the cache need not change.
	s.advance(g)
	s.lowest, s.above = min(s.lowest, g.Sequence), g.Sequence+1
	return GroupReader{g: g}, true, true
}
