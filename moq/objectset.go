package moq

import (
	"slices"
	"sort"
)

// objectSet holds the objects of a group that arrives in subgroups and datagrams. Guarded by Track.mu.
type objectSet struct {
	g     *Group
	clock Clock

	subgroups []*Group    // in order of arrival
	open      []*Group    // those that have not ended
	lead      *Group      // the subgroup that is stored in the group's own frames; nil: none is
	datagrams *Group      // a hidden sequence with all of them; nil before the first
	index     []objectRef // by id

	arrival    uint64 // no part of the group has arrived earlier
	start, top uint64 // timestamps of the lowest and the highest normal object
	largest    Limit  // id of the latter
	count      int    // objects stored, towards MaxFrames
	size       int    // their bytes, towards MaxGroup
	memory     int64  // of the subgroups

	joined  bool // it may lack its start
	late    bool // it began after a group that is not below it had been removed
	damaged bool // a subgroup was reset, or an object refused
	closed  int  // subgroups that are complete, except those with only a status

	merger
}

// objectRef is the place of an object.
type objectRef struct {
	id    uint64
	in    *Group
	from  *CopyRules // the subscription that has brought it; can be nil
	frame int32
	// The payload begins at this offset of that chunk, which can be its end.
	chunk, offset int32
	// repeated: it replaces a copy that was whole.
	repeated bool
}

// objectSlot is the memory of an Object, its objectRef and its place in merger.waiting.
const objectSlot = 128

func (r objectRef) object() *Object { return &r.in.objects[r.frame] }

func (r objectRef) mark() frameMark { return r.in.storage().frames[r.frame] }

func (r objectRef) whole() bool {
	data := r.in.storage()
	return int(r.frame) < len(data.frames)-1 || data.pending == 0
}

// payload yields the pieces of a whole object. They never change.
func (r objectRef) payload(yield func([]byte) bool) {
	chunks, left := r.in.storage().chunks[r.chunk:], int(r.mark().size)
	for from := int(r.offset); left > 0; from, chunks = 0, chunks[1:] {
		to := min(len(chunks[0]), from+left)
		if left -= to - from; to > from && !yield(chunks[0][from:to:to]) {
			return
		}
	}
}

// search returns the position in the index of the first object from id on.
func (s *objectSet) search(id uint64) int {
	if n := len(s.index); n == 0 || s.index[n-1].id < id {
		return n
	}
	return sort.Search(len(s.index), func(i int) bool { return s.index[i].id >= id })
}

func (s *objectSet) find(id uint64) (ref objectRef, ok bool) {
	if i := s.search(id); i < len(s.index) && s.index[i].id == id {
		return s.index[i], true
	}
	return ref, false
}

// reserve counts an object towards the limits of a group.
func (s *objectSet) reserve(size uint64, o *Object) error {
	bytes := maxHeader + int(min(size, MaxFrame)) + len(o.Properties)
	switch {
	case size > MaxFrame:
		return ErrFrameTooLarge
	case s.count >= MaxFrames && !o.Status.Final(), s.count >= 2*MaxFrames, s.size+bytes > MaxGroup:
		return ErrGroupTooLarge
	}
	s.count++
	s.size += bytes
	return nil
}

// add begins an object at the end of a subgroup.
func (s *objectSet) add(sub *Group, from *CopyRules, timestamp, size uint64, o Object) error {
	inOrder := o.isFrame(size) && s.follows(&o, s.next)
	switch {
	case s.lead == sub && !inOrder:
		s.fork()
	case inOrder && !sub.sub.hidden && len(sub.objects) == 0 && len(s.g.frames) == 0 && s.takesFrames():
		s.lead = sub
	}
	data := sub.storage()
	if err := data.beginLocked(timestamp, size); err != nil {
		return err
	}
	if s.lead == sub {
		s.next = o.ID + 1
		s.list()
	}
	last := len(data.chunks) - 1
	s.insert(objectRef{
		id: o.ID, in: sub, from: from,
		frame: int32(len(sub.objects)), chunk: int32(last), offset: int32(len(data.chunks[last])),
	})
	sub.objects = append(sub.objects, o)
	sub.noted += objectSlot + len(o.Properties)
	s.observe(timestamp, &o)
	return nil
}

func (s *objectSet) insert(ref objectRef) {
	i := s.search(ref.id)
	if i == len(s.index) || s.index[i].id != ref.id {
		s.index = slices.Insert(s.index, i, ref)
		return
	}
	ref.repeated = s.index[i].repeated || s.index[i].whole()
	s.index[i] = ref
}

// observe records what an object says about the extent of its group.
func (s *objectSet) observe(timestamp uint64, o *Object) {
	switch {
	case o.Status.Final():
		s.endsAt(o.ID)
	case o.EndsGroup:
		s.endsAt(o.ID + 1)
	}
	if o.Status != StatusNormal {
		return
	}
	if !s.largest.Set || s.index[0].id == o.ID {
		s.start = timestamp
	}
	if !s.largest.Set || o.ID > s.largest.V {
		s.largest, s.top = Limit{Set: true, V: o.ID}, timestamp
	}
}

// fork gives the lead its own copy of the frames, before the group's begin to differ. The payload stays shared, and
// cursors stay valid.
func (s *objectSet) fork() {
	g, sub := s.g, s.lead
	if sub == nil {
		return
	}
	s.lead = nil
	sub.frames, sub.chunks, sub.size, sub.pending = slices.Clip(g.frames), slices.Clone(g.chunks), g.size, g.pending
	if last := len(sub.chunks) - 1; last >= 0 {
		sub.chunks[last] = slices.Clip(sub.chunks[last])
	}
}

// unlist takes the subgroups out of the track's order of arrival.
func (s *objectSet) unlist() {
	t := s.g.track
	if len(s.subgroups) == 0 {
		return
	}
	t.omissions = appendOmission(t.omissions, omissionOf(newest(s.subgroups), ErrExpired))
	from, end := t.arrivalOf(s.subgroups[0].arrival), t.arrivalOf(newest(s.subgroups).arrival+1)
	from += len(slices.DeleteFunc(t.arrivals[from:end], func(g *Group) bool { return g.sub != nil && g.sub.set == s }))
	t.arrivals = cutRange(t.arrivals, from, end)
}

// drop frees the objects when the group is removed.
func (s *objectSet) drop(err error) {
	s.lead = nil
	for _, sub := range s.subgroups {
		sub.endLocked(err)
	}
	s.subgroups, s.open, s.datagrams, s.index, s.waiting = nil, nil, nil, nil, nil
}
