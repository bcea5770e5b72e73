package moq

// A track can be numbered by time, see [TrackInfo]. Its groups then cover spans of time, and a reader can ask for the one that
// holds a timestamp.

// maxTime is the highest timestamp of such a track.
const maxTime = 1<<61 - 1

// keepsTimeLocked reports whether the next frame may have a timestamp. Only this process is held to the rule: a route can lead
// through a relay that loses timestamps, and the frames are still of use.
func (g *Group) keepsTimeLocked(timestamp uint64) bool {
	switch t := g.track; {
	case t.b.sourced || t.info == nil || !t.info.NumberedByTime || g.sub != nil:
		return true
	case len(g.frames) > 0:
		return g.frames[len(g.frames)-1].timestamp <= timestamp && timestamp <= maxTime
	}
	return timestamp <= maxTime && (timestamp == g.Sequence || g.first > 0 && timestamp > g.Sequence)
}

// CloseAt is Close for a publisher who knows where the group ends, which in a track that is numbered by time is when its last
// frame does. The numbers between the group and its end are unused, as with [TrackWriter.SkipGroups].
func (w *GroupWriter) CloseAt(end uint64) error {
	g, t := w.g, w.g.track
	if end < g.Sequence || end >= 1<<62 {
		w.Abort(ErrTimestamp)
		return ErrTimestamp
	}
	t.mu.Lock()
	if !g.finished {
		g.afterEnd = end + 1
	}
	t.mu.Unlock()
	if end > g.Sequence && (w.feed != nil || !t.IsReplay()) { // a replay's listings say that
		t.skip(w.feed, g.Sequence+1, end-1)
	}
	return w.Close()
}

// End returns what the publisher has passed to [GroupWriter.CloseAt]. ok is false if it has not.
func (r *GroupReader) End() (end uint64, ok bool) {
	s := r.g.snapshot()
	return s.afterEnd - 1, s.afterEnd > 0 && s.finished
}

// Holding returns where to start reading in order to get a timestamp: at the group that holds it, or else at the timestamp itself.
// sure is false while a group that is not here, or the rest of one that is, may yet hold it.
func (t *Track) Holding(timestamp uint64) (start uint64, sure bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	run, unused := t.UnusedAt(timestamp)
	over := t.complete || t.err != nil
	if i := indexOf(t.framed, timestamp+1); i > 0 {
		g := t.framed[i-1]
		_, last := g.spanLocked()
		switch adjoins := unused && run.First == g.Sequence+1; {
		case timestamp <= max(last, g.Sequence) || timestamp+1 < g.afterEnd || adjoins && g.afterEnd == 0:
			return g.Sequence, true
		case adjoins:
			return timestamp, true
		}
	}
	if unused && run.First > 0 {
		return run.First - 1, over
	}
	return timestamp, unused || over
}

// Lasting returns the newest group. ok is false if there is none, or if it is known where it ends.
func (t *Track) Lasting() (sequence uint64, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.edgeLocked()
	if g == nil {
		return 0, false
	}
	_, followed := t.UnusedAt(g.Sequence + 1)
	return g.Sequence, g.afterEnd == 0 && !followed
}
