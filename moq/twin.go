package moq

import "slices"

// A protected broadcast has a second source, and each of its tracks a twin: a feed from there that
// runs beside the others. Whichever feed delivers a frame first adds it to the group.

// protect sets the second source, which can be nil, and gives all tracks in use a twin from it. It
// can be called again to replace twins that have failed.
func (b *Broadcast) protect(second Source) {
	b.mu.Lock()
	b.second = second
	var opened []*TrackWriter
	for _, t := range b.tracks {
		t.mu.Lock()
		if w := t.protectLocked(second); w != nil {
			opened = append(opened, w)
		}
		t.mu.Unlock()
	}
	b.mu.Unlock()
	for _, w := range opened {
		second.Open(w)
	}
}

// protectLocked makes the twin come from second. It returns the writer if that needs a new feed.
func (t *Track) protectLocked(second Source) *TrackWriter {
	if t.twin != nil && t.twin.source == second {
		return nil
	}
	t.dropTwinLocked()
	if second == nil || len(t.feeds) == 0 || t.holders == 0 || t.complete || t.fromOtherLocked() {
		return nil
	}
	switch i := slices.IndexFunc(t.feeds, func(f *feed) bool { return f.source == second }); {
	case i == len(t.feeds)-1: // the serving source has failed for this track
		return nil
	case i >= 0: // the two routes have changed places
		t.twin = t.feeds[i]
		t.twin.retired, t.feeds = false, slices.Delete(t.feeds, i, i+1)
		return nil
	}
	t.twin = newFeed(second)
	t.twin.resume = t.resumeLocked()
	return &TrackWriter{t, t.twin}
}

// promoteLocked makes the twin the newest of the ordinary feeds.
func (t *Track) promoteLocked() {
	t.twin.due = Limit{}
	t.feeds, t.twin = append(t.feeds, t.twin), nil
}

func (t *Track) dropTwinLocked() {
	if t.twin != nil {
		t.dropFeedLocked(t.twin)
	}
}

// feedsLocked reports whether f is a feed of the track, or its twin.
func (t *Track) feedsLocked(f *feed) bool { return f == t.twin || slices.Contains(t.feeds, f) }
