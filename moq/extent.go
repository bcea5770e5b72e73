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
	return g.Sequence, g.first + len(g.frames) - 1, true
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
	a.Frames += uint64(len(g.frames))
	a.Bytes += uint64(g.size)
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
	return Amount{1, uint64(len(r.g.frames) - r.frame), uint64(r.g.size) - uint64(r.pos)}
}
