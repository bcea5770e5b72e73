package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/moq"
)

// MaxTracks bounds the tracks of a run. Each change of format adds one or two, until retention removes the old ones.
const MaxTracks = 4096

// ErrOtherTrack means that a run has a track of that name with another timescale, which cannot be continued.
var ErrOtherTrack = errors.New("the track has changed its timescale")

// Run is the recording of a broadcast from one publisher.
type Run struct {
	Broadcast, ID string

	store   *Store
	twin    *twin    // that has recorded it; nil = this archive has
	closes  []string // the keys under which Store.closures, whose mutex guards it, has spans that the run keeps
	key     string
	started int64
	file    manifest
	deleted atomic.Bool
	writes  atomic.Int32 // calls of writing that are under way

	mu       sync.Mutex // guards what follows
	state    runManifest
	tracks   map[string]*Track
	expected map[string]Format // see Expect
	changed  gate.Gate
	opened   time.Time // monotonic; zero = this process has not recorded the run
	openedAt int64     // the run's clock then
	version  string    // of a twin's run: see runCopy
	cutOff   bool      // of a twin's run: see runCopy
}

func (s *Store) newRun(key, broadcast, id string, state runManifest) *Run {
	state.Broadcast = escape(broadcast)
	r := &Run{
		Broadcast: broadcast, ID: id, store: s, key: key, started: state.Started, state: state,
		file: manifest{key: key + "/" + runFile, saving: newLock()}, tracks: make(map[string]*Track),
	}
	r.file.run = r
	return r
}

// update changes the run under its mutex, and tells those who wait.
func (r *Run) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	r.file.dirty.Store(true)
	r.changed.Open()
}

func (r *Run) reopen() {
	now := max(r.store.clock().UnixMilli(), r.Extent().Last)
	r.update(func() {
		if r.state.Ended || r.opened.IsZero() {
			r.opened, r.openedAt = time.Now(), now
		}
		r.state.Ended = false
	})
}

// Now is the run's clock, in milliseconds since 1970. While the run is recorded it advances steadily from the time of day at
// its start, so setting the system's clock neither tears the recording nor makes it expire.
func (r *Run) Now() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.opened.IsZero() || r.state.Ended {
		return r.store.clock().UnixMilli()
	}
	return r.openedAt + time.Since(r.opened).Milliseconds()
}

// Changed returns a channel that is closed when the run's catalogs, its tracks or their formats change, a track begins or ends,
// or a span of its broadcast does.
func (r *Run) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed.Next()
}

func (r *Run) notify() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed.Open()
}

func (r *Run) snapshot() runManifest {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// Ended reports whether the publisher has gone.
func (r *Run) Ended() bool { return r.snapshot().Ended }

// Catalogs returns the newest catalogs, which must not be changed.
func (r *Run) Catalogs() Catalogs { return r.snapshot().Catalogs }

// SetCatalogs replaces the catalogs with valid JSON. Save stores them.
func (r *Run) SetCatalogs(c Catalogs) { r.update(func() { r.state.Catalogs = c }) }

// Expect notes the tracks that a recorder is about to record, or nil when it stops. The caller must not change the map afterwards.
func (r *Run) Expect(tracks map[string]Format) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expected = tracks
}

// Awaits reports whether a track is expected and has not begun.
func (r *Run) Awaits(track string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, expected := r.expected[track]
	return expected && r.tracks[track] == nil
}

// Publisher returns what SetPublisher was given.
func (r *Run) Publisher() uint64 { return r.snapshot().Publisher }

// SetPublisher notes the publisher's hop id. Save stores it.
func (r *Run) SetPublisher(id uint64) { r.update(func() { r.state.Publisher = id }) }

// Save stores what has changed about the run itself.
func (r *Run) Save() error {
	if r.twin != nil {
		r.twin.remember(r)
		return nil
	}
	return r.file.save(r.store, func() ([]byte, error) { return json.Marshal(r.snapshot()) })
}

// End ends the run and its tracks. Close their writers first. The run of a twin ends only for this archive.
func (r *Run) End() error { return r.end(false) }

// Replaced is End for a run whose name another publisher has taken over.
func (r *Run) Replaced() error { return r.end(true) }

func (r *Run) end(replaced bool) error {
	const sideBySide = 16 // each track waits for the disk, and the next run waits for all
	r.update(func() { r.cutOff = r.cutOff || r.twin != nil && !r.state.Ended })
	var ending errgroup.Group
	ending.SetLimit(sideBySide)
	for _, t := range r.Tracks() {
		ending.Go(func() error { return t.end(replaced) })
	}
	err := ending.Wait()
	last := r.newestMedia()
	r.update(func() {
		if !r.state.Ended {
			r.state.Ended, r.state.LastFrame = true, last
		}
	})
	return errors.Join(err, r.Save())
}

// Track returns a track; nil = the run has none of that name.
func (r *Run) Track(name string) *Track {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tracks[name]
}

// Tracks returns all tracks, by name.
func (r *Run) Tracks() []*Track {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.tracks), func(a, b *Track) int { return strings.Compare(a.Name, b.Name) })
}

// Extent adds up the tracks. Only its bytes and arrivals mean something.
func (r *Run) Extent() (sum Extent) {
	for _, t := range r.Tracks() {
		sum.add(t.Extent())
	}
	return sum
}

// Size returns the bytes that are stored, hidden or not.
func (r *Run) Size() (bytes int64) {
	for _, t := range r.Tracks() {
		t.mu.Lock()
		for _, p := range t.state.Pages {
			bytes += p.kept().Bytes
		}
		t.mu.Unlock()
	}
	return bytes
}

// Span returns the first and the last timestamp of the audio and video that is listed; ok is false if there is none.
func (r *Run) Span() (from, to time.Duration, ok bool) {
	from = moq.Unlimited
	for _, t := range r.Tracks() {
		if e := t.Extent(); e.Groups > 0 && t.Format().Kind != "" {
			from, to, ok = min(from, t.Time(e.MinTime)), max(to, t.Time(e.MaxTime)), true
		}
	}
	return min(from, to), to, ok
}

// Zero is the timestamp at which the recording began, from which positions count. Retention does not move it.
func (r *Run) Zero() time.Duration {
	if zero := r.snapshot().Zero; zero != nil {
		return *zero
	}
	from, _, _ := r.Span()
	return from
}

// pinZero keeps Zero as it is, before the chunks go that it follows from.
func (r *Run) pinZero() {
	if r.snapshot().Zero != nil {
		return
	}
	if from, _, ok := r.Span(); ok {
		r.update(func() { r.state.Zero = &from })
	}
}

// Record returns the writer of a track, which it creates or continues. A track has one writer at a time.
func (r *Run) Record(name string, info moq.TrackInfo) (*Writer, error) {
	release, err := r.store.newTracks.Acquire(context.Background(), share.Account(r.Broadcast), 1)
	if err != nil {
		return nil, err
	}
	defer release()
	r.store.layout.acquire()
	defer r.store.layout.release()
	t := r.Track(name)
	switch {
	case r.Deleted():
		return nil, ErrDeleted
	case t != nil && t.Info.Timescale != info.Timescale:
		return nil, ErrOtherTrack
	case t != nil:
		t.update(func() { t.state.Ended = false })
	case len(r.Tracks()) >= MaxTracks:
		return nil, fmt.Errorf("the run has %d tracks already", MaxTracks)
	default:
		state := trackManifest{Priority: info.Priority, MaxAge: int64(info.MaxAge), Timescale: info.Timescale, Timed: info.NumberedByTime}
		t = r.newTrack(r.key+"/"+folder(name), name, state)
		t.file.dirty.Store(true)
		if err := r.store.files.makeFolder(t.key); err != nil {
			return nil, r.store.writeFailed(err)
		}
		if err := t.save(); err != nil {
			return nil, err
		}
	}
	r.update(func() {
		r.tracks[name], r.state.Tracks = t, append(r.otherTracksLocked(name), folder(name))
	})
	return &Writer{Track: t, lock: newLock(), unfinished: make(map[uint64]int)}, nil
}

// otherTracksLocked returns a copy of the manifest's list of tracks, without one.
func (r *Run) otherTracksLocked(name string) []string {
	left := folder(name)
	return slices.DeleteFunc(slices.Clone(r.state.Tracks), func(f string) bool { return f == left })
}
