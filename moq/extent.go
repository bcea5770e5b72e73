package moq

// Largest returns the newest frame that has started to arrive, by its group and its index there. ok
// is false if there is none.
func (t *Track) Largest() (sequence uint64, frame int, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.edgeLocked()
	if g == nil {
		return 0, 0, false
	}
	return g.Sequence, g.largestLocked(false), true
}

// Finished reports whether a group is in the track and gets no more frames.
func (t *Track) Finished(sequence uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.findLocked(sequence)
	return g != nil && g.finished
}

// largestObject is the largest object of a track that need not be among its groups.
type largestObject struct {
	position
	known    bool
	outdated bool // the feed has stopped, and reports again when the track is held
}

func (r *largestObject) raise(p position) {
	if !r.known || r.before(p) {
		r.position, r.known = p, true
	}
}

// within reports whether it lies in a group, from one id on and below another.
func (r *largestObject) within(group, from, below uint64) bool {
	return r.known && r.group == group && from <= uint64(r.frame) && uint64(r.frame) < below
}

// LargestObject is Largest with the object's id in place of the index. It includes datagrams, and what the source has
// reported.
func (t *Track) LargestObject() (sequence uint64, id int, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.largestObjectLocked()
	return r.group, r.frame, r.known
}

func (t *Track) largestObjectLocked() largestObject {
	r := t.reported
	if g := t.edgeLocked(); g != nil {
		r.raise(position{g.Sequence, g.largestLocked(true)})
	}
	return r
}

// SetLargest passes on the largest object that the source has; ok is false if it has none. Call it before SetInfo.
func (w *TrackWriter) SetLargest(sequence, id uint64, ok bool) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if ok {
		t.feeds.place(w.feed, sequence)
	}
	if ok && w.feed.state != feedEnded {
		t.reported.raise(position{sequence, frameOf(id)})
	}
}

// ForgetLargest is for a source that has stopped, and starts again when the track is held. Until it has described the
// track again, Info waits.
func (w *TrackWriter) ForgetLargest() {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	if w.t.feeds.sole(w.feed) && w.t.holders == 0 && w.t.properties != nil {
		w.t.reported = largestObject{outdated: true}
	}
}

// Sequences returns the available groups in the range, both ends included, in ascending order.
func (t *Track) Sequences(from, to uint64) (list []uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range t.groups[indexOf(t.groups, from):] {
		if g.Sequence > to {
			break
		}
		list = append(list, g.Sequence)
	}
	return list
}

// Amount is an amount of content.
type Amount struct {
	Groups, Frames, Bytes uint64 // including frame headers
}

// add adds what is available of a group.
func (a *Amount) add(g *Group) {
	a.Groups++
	a.Frames += uint64(len(g.storage().frames))
	a.Bytes += uint64(g.storage().size)
}

// Less subtracts o.
func (a Amount) Less(b Amount) Amount {
	return Amount{a.Groups - b.Groups, a.Frames - b.Frames, a.Bytes - b.Bytes}
}

// Rest returns what is available of the group but has not been read. A group that has been dropped
// counts without frames.
func (r *GroupReader) Rest() Amount {
	r.g.track.mu.Lock()
	defer r.g.track.mu.Unlock()
	if r.g.err != nil {
		return Amount{Groups: 1}
	}
	data := r.g.storage()
	return Amount{1, uint64(len(data.frames) - r.frame), uint64(data.size) - uint64(r.pos)}
}
