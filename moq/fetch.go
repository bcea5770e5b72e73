package moq

import (
	"context"

	"github.com/moqmesh/moqmesh/internal/replay"
)

// fetch is a group that is being fetched, or was fetched recently.
type fetch struct {
	g       *Group
	readers int
	cancel  func() // nil until the source has returned it
	// growing: the publisher may still add objects to the group, and a fetch of those ends with what there is so far.
	growing bool
}

// Fetched reads one group, which may still be arriving.
type Fetched struct {
	GroupReader
	t *Track
	f *fetch // nil: the group is in the track

	feeding bool // the group was still being written, so the feed must continue
}

// Fetch returns a group from frame on. It reads the track if the group is there from its start,
// otherwise it fetches the group from the source, once for all callers. If the source cannot fetch,
// the group has to arrive in the live feed, and Fetch waits until that has started. It returns
// ErrNotFound if the group does not exist. The caller closes the result.
func (t *Track) Fetch(ctx context.Context, sequence, frame uint64, priority uint8) (*Fetched, error) {
	return t.fetch(ctx, sequence, frame, priority, false)
}

// fetch with objects also returns a group whose frames cannot be read.
func (t *Track) fetch(ctx context.Context, sequence, frame uint64, priority uint8, objects bool) (*Fetched, error) {
	if f := t.cached(sequence, frame, objects); f != nil {
		return f, nil
	}
	if f, err := t.fetchFromSource(sequence, frame, priority); f != nil || err != nil {
		return f, err
	}
	return t.awaitLive(ctx, sequence, frame, objects)
}

// fetchFromSource returns nil and no error if the source cannot fetch.
func (t *Track) fetchFromSource(sequence, frame uint64, priority uint8) (*Fetched, error) {
	f, g := t.startFetch(sequence, frame)
	if g == nil {
		return f, nil // joined another fetch, or there is no source
	}
	if source := t.supply(); source != nil {
		if cancel := source.Fetch(t.key, &GroupWriter{g: g}, frame, priority); cancel != nil {
			t.armFetch(f.f, cancel)
			return f, nil
		}
	} else if t.IsReplay() { // ErrNotFound would make its readers skip the group
		t.dropGroup(g, ErrUnroutable)
		return nil, ErrUnroutable
	}
	t.dropGroup(g, ErrNotFound)
	return nil, nil
}

// supply returns the source to fetch groups from, or nil.
func (t *Track) supply() Source {
	t.mu.Lock()
	if t.feeds.shared {
		defer t.mu.Unlock()
		return t.sharedSupplyLocked()
	}
	if t.fromOtherLocked() && !t.feeds.empty() {
		defer t.mu.Unlock()
		return t.feeds.newest().source
	}
	t.mu.Unlock()
	return t.b.supply()
}

// cached returns a reader for a group that is available from its start.
func (t *Track) cached(sequence, frame uint64, objects bool) *Fetched {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unread = false
	g := t.findLocked(sequence)
	if g == nil {
		return nil
	}
	r, ok := newGroupReaderLocked(g, int(min(frame, MaxFrames)))
	if g.set != nil {
		ok, r.fetch = objects || ok && g.readableLocked(), true
	}
	if !ok {
		return nil
	}
	t.cache.touch(g)
	f := &Fetched{GroupReader: r, t: t, feeding: !g.finished}
	if f.feeding {
		t.feeding++
		t.updateDemandLocked()
	}
	return f
}

// startFetch joins a fetch that serves frame, or starts one; then it returns a new group.
func (t *Track) startFetch(sequence, frame uint64) (_ *Fetched, g *Group) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if f := t.fetched[sequence]; f != nil && (!f.growing || !f.g.finished) {
		if r, ok := newGroupReaderLocked(f.g, int(min(frame, MaxFrames))); ok {
			f.readers++
			return &Fetched{GroupReader: r, t: t, f: f}, nil
		} // otherwise its readers keep it, and new ones get ours
	}
	g = &Group{Sequence: sequence, track: t, first: int(min(frame, MaxFrames)), backfill: true}
	live, latest := t.findLocked(sequence), t.largestObjectLocked().group <= sequence
	f := &fetch{g: g, readers: 1, growing: t.properties != nil && latest && (live == nil || !live.finished)}
	if _, isListing := replay.ListedTrack(t.key.Name); isListing && t.IsReplay() {
		f.growing = true // a recording gains and loses groups, so only those who ask at the same time share the answer
	}
	r, _ := newGroupReaderLocked(g, g.first)
	if _, unused := t.UnusedAt(sequence); unused || t.err != nil || !t.b.sourced {
		g.endLocked(ErrNotFound)
		return &Fetched{GroupReader: r, t: t, f: f}, nil
	}
	if t.fetched == nil {
		t.fetched = make(map[uint64]*fetch)
	}
	t.fetched[sequence] = f
	t.cache.charge(g, groupOverhead)
	return &Fetched{GroupReader: r, t: t, f: f}, g
}

// keepFetchableLocked moves a finished group to those that can only be fetched.
func (t *Track) keepFetchableLocked(g *Group) {
	doubtful := g.set != nil && t.layered && !g.set.complete() // a fetch has to ask the source anyway
	if t.fetched[g.Sequence] != nil || !g.readableLocked() || doubtful {
		t.removeLocked(g, ErrExpired)
		return
	}
	t.unlistLocked(g)
	t.cache.free(g)
	g.backfill, g.framed = true, false
	if t.fetched == nil {
		t.fetched = make(map[uint64]*fetch)
	}
	t.fetched[g.Sequence] = &fetch{g: g}
}

// armFetch stores the function to cancel the fetch, or calls it if nobody is waiting any more.
func (t *Track) armFetch(f *fetch, cancel func()) {
	t.mu.Lock()
	f.cancel = cancel
	gone := f.readers == 0
	t.mu.Unlock()
	if gone {
		cancel()
	}
}

// awaitLive waits until the live feed has started, and looks for the group there.
func (t *Track) awaitLive(ctx context.Context, sequence, frame uint64, objects bool) (*Fetched, error) {
	err := t.wait(ctx, func() bool { return t.arrived > 0 || t.err != nil || t.complete })
	if err != nil {
		return nil, err
	}
	if f := t.cached(sequence, frame, objects); f != nil {
		return f, nil
	}
	return nil, ErrNotFound
}

// Close releases the group. The last reader cancels a fetch that is still running, and an
// incomplete group is not kept.
func (f *Fetched) Close() {
	f.t.mu.Lock()
	if f.feeding {
		f.feeding = false
		f.t.feeding--
		f.t.updateDemandLocked()
	}
	if f.f == nil {
		f.t.mu.Unlock()
		return
	}
	f.f.readers--
	cancel := f.f.cancel
	idle := f.f.readers == 0 && (!f.f.g.finished || f.f.growing)
	if idle {
		f.t.removeLocked(f.f.g, ErrCancelled)
	}
	f.t.mu.Unlock()
	if idle && cancel != nil {
		cancel()
	}
}
