package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// sharedChunkTime is chunkTime for an archive with twins, which can read a chunk only once it is sealed. All tracks of a run
// seal theirs at the same moments, so a run that is cut off ends at the same time in each.
const sharedChunkTime = 10 * time.Second

// round returns the number of the sharedChunkTime of a run in which a record arrived.
func round(started, arrival int64) int64 { return (arrival - started) / sharedChunkTime.Milliseconds() }

// errInvalid marks a manifest that reading again does not cure.
var errInvalid = errors.New("not valid")

// runCopy is a run of a twin as it was read from the bucket.
type runCopy struct {
	Key    string                   `json:"key"`
	Run    runManifest              `json:"run"`
	Tracks map[string]trackManifest `json:"tracks"` // by folder
	// Indexes has, by the key of the page, the chunks of the pages that the twin has not uploaded whole.
	Indexes map[string][]byte `json:"indexes,omitempty"`
	// CutOff says that this archive has ended the run, because the twin was gone.
	CutOff bool `json:"cut_off,omitempty"`
	// Version is the digest of what the bucket had.
	Version string `json:"version"`
}

// refresh reads a run again, and returns it if it has changed.
func (w *twin) refresh(ctx context.Context, key string) (changed *Run, err error) {
	w.mu.Lock()
	known := w.runs[key]
	_, deleted := w.deleted[key]
	w.mu.Unlock()
	if deleted {
		return nil, nil
	}
	c, err := w.fetch(ctx, key, known)
	if err == nil {
		changed, err = w.apply(c)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return w.drop(key), nil
	case errors.Is(err, errInvalid):
		_ = w.store.failed(&w.store.Counters.ReadErrors, "recording of a twin cannot be read; leaving it alone", err)
		return nil, nil
	case changed != nil:
		w.remember(changed)
	}
	return changed, err
}

// fetch reads the manifests of a run, and the footers of the chunks that no index lists yet. known has those that were read before.
func (w *twin) fetch(ctx context.Context, key string, known *Run) (c runCopy, err error) {
	c = runCopy{Key: key, Tracks: make(map[string]trackManifest), Indexes: make(map[string][]byte)}
	data, err := w.files.bucket.Get(ctx, key+"/"+runFile, 0, maxManifest)
	if err != nil {
		return c, err
	}
	if json.Unmarshal(data, &c.Run) != nil {
		return c, fmt.Errorf("%s/%s: %w", key, runFile, errInvalid)
	}
	names := c.Run.Tracks
	if len(names) == 0 { // 0.3.0 lists none
		if names, err = w.files.remoteFolders(ctx, key); err != nil {
			return c, err
		}
	}
	if len(names) > MaxTracks || slices.ContainsFunc(names, func(name string) bool { return !validFolder(name) }) {
		return c, fmt.Errorf("%s/%s: %w", key, runFile, errInvalid)
	}
	for _, name := range names {
		state, err := w.fetchTrack(ctx, key+"/"+name)
		if err == nil {
			c.Tracks[name] = state
		} else if !errors.Is(err, fs.ErrNotExist) { // otherwise it has yet to be uploaded
			return c, err
		}
	}
	if err := w.fetchChunks(ctx, &c, known.unindexed()); err != nil {
		return c, err
	}
	data, err = json.Marshal(c)
	c.Version = digest(data)
	return c, err
}

func (w *twin) fetchTrack(ctx context.Context, key string) (trackManifest, error) {
	data, err := w.files.bucket.Get(ctx, key+"/"+trackFile, 0, maxManifest)
	if err != nil {
		return trackManifest{}, err
	}
	state, err := decodeTrack(data, nil)
	if err != nil {
		return state, fmt.Errorf("%s/%s: %w", key, trackFile, errInvalid)
	}
	return state, nil
}

// unindexed returns, by key, the chunks of a twin's run that no index in the bucket lists. The run may be nil.
func (r *Run) unindexed() map[string]chunk.Summary {
	all := make(map[string]chunk.Summary)
	if r == nil {
		return all
	}
	for _, t := range r.Tracks() {
		t.mu.Lock()
		for _, p := range t.state.Pages {
			for _, c := range p.chunks {
				all[t.pageKey(p)+"/"+c.Name()] = c
			}
		}
		t.mu.Unlock()
	}
	return all
}

// fetchChunks fills in c.Indexes from the chunks that are in the bucket.
func (w *twin) fetchChunks(ctx context.Context, c *runCopy, known map[string]chunk.Summary) error {
	pages := make(map[string][]chunk.Summary)
	var rounds []int64 // of each track that sends all the time: that of its newest chunk
	for name, state := range c.Tracks {
		newest := int64(-1)
		for _, p := range state.Pages {
			last := p.Last
			if p.Local {
				key := pageKey(c.Key+"/"+name, p)
				chunks, err := w.files.summariseAll(ctx, key, known)
				if err != nil {
					return err
				}
				pages[key], last = chunks, extentOf(chunks).Last
			}
			if last != 0 {
				newest = max(newest, round(c.Run.Started, last))
			}
		}
		if state.continuous() {
			rounds = append(rounds, newest)
		}
	}
	partial, ok := partialRound(rounds)
	for key, chunks := range pages {
		c.Indexes[key] = chunk.EncodeIndex(slices.DeleteFunc(chunks, func(s chunk.Summary) bool { return ok && round(c.Run.Started, s.Last) >= partial }))
	}
	return nil
}

// continuous reports whether a track is expected to have a chunk in each round.
func (m trackManifest) continuous() bool {
	media := len(m.Formats) > 0 && m.Formats[len(m.Formats)-1].Kind != ""
	return !m.Ended && (media || strings.HasSuffix(m.Name, escape(hlsindex.Suffix)))
}

// partialRound takes the round of each track's newest chunk. It returns the last of them if that is still being uploaded for some
// track. Playlists would otherwise list segments without their media, and video would go on without its audio.
func partialRound(newest []int64) (last int64, partial bool) {
	if len(newest) == 0 {
		return 0, false
	}
	last = slices.Max(newest)
	return last, slices.Contains(newest, last-1)
}

// complete reports whether the twin has ended the run, and uploaded all of it.
func (c runCopy) complete() bool {
	return c.Run.Ended && len(c.Indexes) == 0 && len(c.Tracks) >= len(c.Run.Tracks)
}

// decode checks the names in a copy, and gives its pages their chunks. It returns the broadcast, and the tracks by name.
func (c runCopy) decode() (broadcast string, tracks map[string]trackManifest, err error) {
	invalid := fmt.Errorf("%s: %w", c.Key, errInvalid)
	broadcast, err = url.PathUnescape(c.Run.Broadcast)
	if err != nil || !validRunKey(c.Key) || folder(broadcast) != path.Dir(c.Key) {
		return "", nil, invalid
	}
	tracks = make(map[string]trackManifest, len(c.Tracks))
	for inFolder, state := range c.Tracks {
		name, err := url.PathUnescape(state.Name)
		if err != nil || folder(name) != inFolder {
			return "", nil, invalid
		}
		state.Pages, err = withUnknownPages(state.Pages, nil)
		if err != nil {
			return "", nil, invalid
		}
		for _, p := range state.Pages {
			p.Open = false
			if !p.Local {
				continue
			}
			chunks, err := chunk.DecodeIndex(c.Indexes[pageKey(c.Key+"/"+inFolder, p)])
			if err != nil {
				return "", nil, invalid
			}
			p.chunks, p.Unlisted, p.Condemned, p.Deleted = append([]chunk.Summary{}, chunks...), 0, 0, 0
			p.summarise(chunks)
		}
		tracks[name] = state
	}
	return broadcast, tracks, nil
}

// apply makes a copy the state of its run, which it returns unless nothing has changed.
func (w *twin) apply(c runCopy) (*Run, error) {
	broadcast, tracks, err := c.decode()
	if err != nil {
		return nil, err
	}
	s, id := w.store, path.Base(c.Key)
	s.layout.acquire()
	defer s.layout.release()
	r := s.Run(broadcast, id)
	fresh := r == nil
	switch {
	case fresh && (w.isDeleted(c.Key) || s.isErasing(c.Key)):
		return nil, nil
	case fresh:
		r = s.newRun(c.Key, broadcast, id, c.Run)
		r.twin, r.cutOff = w, c.CutOff
	case r.twin != w: // two archives have recorded it before they were twins
		return nil, nil
	}
	if !r.take(c, tracks) {
		return nil, nil
	}
	w.mu.Lock()
	w.runs[c.Key] = r
	w.mu.Unlock()
	if fresh {
		s.add(r)
	} else {
		s.rank(r)
	}
	s.noteClosed(r)
	if !fresh || !r.Ended() || r.Current() { // otherwise it is one of many in a scan, and concerns no reader
		r.notifySiblings()
	}
	return r, nil
}

// take replaces the state of a twin's run, and reports whether that has changed. A run that was cut off keeps its end and its
// spans until the twin has ended it too.
func (r *Run) take(c runCopy, tracks map[string]trackManifest) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version == c.Version {
		return false
	}
	before, state := r.state, c.Run
	r.version, r.cutOff = c.Version, r.cutOff && !c.complete()
	state.Ended = c.complete() || r.cutOff
	if r.cutOff {
		state.Timeline, state.Spans, state.LastFrame = before.Timeline, before.Spans, before.LastFrame
	}
	if state.Owner.Began == 0 && before.Owner.Began != 0 { // the control API has told us first
		state.Owner = before.Owner
	}
	if state.Zero == nil {
		state.Zero = before.Zero
	}
	r.state = state
	maps.DeleteFunc(r.tracks, func(name string, _ *Track) bool {
		_, kept := tracks[name]
		return !kept
	})
	for name, state := range tracks {
		if r.tracks[name] == nil {
			r.tracks[name] = r.newTrack(r.key+"/"+folder(name), name, state)
		}
		state.Ended = state.Ended || r.cutOff
		r.tracks[name].take(state)
	}
	r.changed.Open()
	return true
}

// take replaces the state of a twin's track. Pages are never changed, since readers and retention may be using them. Those that
// are the same stay, with what is hidden and cached of them.
func (t *Track) take(state trackManifest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, p := range state.Pages {
		at, found := slices.BinarySearchFunc(t.state.Pages, p, comparePages)
		if !found {
			continue
		}
		old := t.state.Pages[at]
		if old.Local == p.Local && old.Chunks == p.Chunks && old.Condemned == p.Condemned && old.kept() == p.kept() {
			state.Pages[i] = old
		} else if old.Unlisted > old.Condemned {
			t.run.store.wake() // retention has to hide them again
		}
	}
	t.state = state
	t.changed.Open()
}

// drop forgets a run that the bucket no longer has, and returns it; nil = it was not known.
func (w *twin) drop(key string) *Run {
	w.store.layout.acquire()
	defer w.store.layout.release()
	w.mu.Lock()
	r := w.runs[key]
	w.mu.Unlock()
	if r != nil {
		w.forget(r)
	}
	return r
}

// forget takes a run off the lists, and stops its readers. The caller has Store.layout.
func (w *twin) forget(r *Run) {
	w.mu.Lock()
	delete(w.runs, r.key)
	w.mu.Unlock()
	w.store.forget(r)
	r.markDeleted()
	w.remember(r)
}

// CutOff reports whether this archive has ended the run of a twin that was gone.
func (r *Run) CutOff() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cutOff
}

// Revive undoes End for the run of a twin that has gone on recording it. It takes effect when the run has been read again.
func (r *Run) Revive() {
	r.mu.Lock()
	r.cutOff, r.version = false, ""
	r.mu.Unlock()
	r.twin.mu.Lock()
	r.twin.changed[r.key] = true
	r.twin.mu.Unlock()
	signal(r.twin.pollc)
}
