package store

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxFormats and maxGaps bound what a track remembers; the oldest are forgotten.
	maxFormats, maxGaps = 1000, 1000
	// maxBegun is how far a reader of new groups can fall behind.
	maxBegun = 4096
)

// Track is a recorded track.
type Track struct {
	Name string
	Info moq.TrackInfo

	run  *Run
	key  string
	file manifest

	lastFrame atomic.Int64 // arrival of the newest frame that this process has stored; 0 = none

	mu       sync.Mutex // guards what follows
	state    trackManifest
	pending  map[uint64]struct{} // groups that may get more frames
	reopened *Gap                // the group that Reopen has made pending; End has decided whether its rest counts as lost
	begun    []Group             // the latest to begin in this process, in that order
	serial   uint64              // how many have
	changed  gate.Gate           // opens after each record
}

func (r *Run) newTrack(key, name string, state trackManifest) *Track {
	state.Name = escape(name)
	info := moq.TrackInfo{Priority: state.Priority, MaxAge: time.Duration(state.MaxAge), Timescale: max(state.Timescale, 1), NumberedByTime: state.Timed}
	return &Track{
		Name: name, Info: info, run: r, key: key, file: manifest{key: key + "/" + trackFile, run: r, saving: newLock()}, state: state, pending: make(map[uint64]struct{}),
	}
}

// update changes the manifest under the track's mutex, and tells those who wait.
func (t *Track) update(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.file.dirty.Store(true)
	t.changed.Open()
}

func (t *Track) save() error {
	return t.file.save(t.run.store, func() ([]byte, error) {
		t.mu.Lock()
		defer t.mu.Unlock()
		return json.Marshal(t.state)
	})
}

// End says that no more groups will come. Close the writer first.
func (t *Track) End() error { return t.end(false) }

// end is End. replaced says that another publisher has taken over, so the rest of the newest group was never on the air.
func (t *Track) end(replaced bool) error {
	if !t.Ended() {
		newest, _ := t.Highest()
		for _, group := range t.Pending() {
			if !t.run.Provenance().Paused && (!replaced || group < newest) { // else its rest was left out on purpose
				t.Lose(Gap{group, group})
			}
		}
		t.update(func() {
			t.state.Ended = true
			clear(t.pending)
		})
		t.run.notify()
	}
	return t.save()
}

// Reopen undoes End. Readers then wait for more groups, and for the rest of the group that was open at the end.
func (t *Track) Reopen(ctx context.Context) {
	if !t.Ended() {
		return
	}
	group, _ := t.Highest()
	parts, _ := t.parts(ctx, group, group) // the store logs its errors
	t.update(func() {
		if t.state.Ended = false; len(parts) > 0 && parts[len(parts)-1].Last == chunk.Frame {
			t.pending[group], t.reopened = struct{}{}, &Gap{group, group}
		}
	})
}

// Ended reports whether End was called.
func (t *Track) Ended() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.Ended
}

// Extent adds up what is listed.
func (t *Track) Extent() (sum Extent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.state.Pages {
		sum.add(p.Extent)
	}
	return sum
}

// Time converts a timestamp of the track.
func (t *Track) Time(timestamp uint64) time.Duration {
	return timeline.Time(timestamp, t.Info.Timescale)
}

// Highest returns the highest group that is stored; ok is false if there is none.
func (t *Track) Highest() (group uint64, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.highestLocked()
}

func (t *Track) highestLocked() (group uint64, ok bool) {
	for _, p := range t.state.Pages {
		group, ok = max(group, p.MaxGroup), ok || p.Chunks > 0
	}
	return group, ok
}

// Pending returns the groups that have begun and not ended, sorted. After a restart they are those of the last minutes.
func (t *Track) Pending() []uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Sorted(maps.Keys(t.pending))
}

// Formats returns what the catalogs said about the track, the oldest first.
func (t *Track) Formats() []Format {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.state.Formats)
}

// Format returns the newest of Formats, or the zero value.
func (t *Track) Format() Format {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.state.Formats); n > 0 {
		return t.state.Formats[n-1]
	}
	return Format{}
}

// Describe notes what the catalogs say now. If decoders have to be set up anew for it, it applies to the groups that follow;
// otherwise it replaces the newest format. f.From is ignored.
func (t *Track) Describe(f Format, anew bool) {
	t.update(func() {
		formats := t.state.Formats
		f.From = 0
		if highest, ok := t.highestLocked(); ok && len(formats) > 0 {
			f.From = highest + 1
		}
		if n := len(formats); n > 0 && (!anew || formats[n-1].From == f.From) {
			f.From, formats = formats[n-1].From, formats[:n-1]
		}
		t.state.Formats = append(formats[max(len(formats)+1-maxFormats, 0):], f)
	})
	t.run.notify()
}

// Lose notes groups that stay missing or cut.
func (t *Track) Lose(g Gap) {
	t.mu.Lock()
	settled := t.reopened != nil && *t.reopened == g
	lost := max((g.To-g.From+1)/max(t.state.spacing(), 1), 1) // an estimate, if the groups are numbered by time
	t.mu.Unlock()
	if settled || t.run.Deleted() {
		return
	}
	t.run.store.Counters.Lost.Add(lost)
	t.update(func() {
		gaps := slices.DeleteFunc(t.state.Gaps, func(o Gap) bool {
			touches := o.From <= g.To+1 && g.From <= o.To+1
			if touches {
				g = Gap{min(g.From, o.From), max(g.To, o.To)}
			}
			return touches
		})
		i, _ := slices.BinarySearchFunc(gaps, g, func(a, b Gap) int { return cmp.Compare(a.From, b.From) })
		gaps = slices.Insert(gaps, i, g)
		t.state.Gaps = gaps[max(len(gaps)-maxGaps, 0):]
	})
}

// Gaps returns the latest of what Lose was told, sorted, without those that were only unused numbers.
func (t *Track) Gaps() []Gap {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.realGaps()
}

// News is what has happened to a track since a reader last looked.
type News struct {
	Groups  []Group // that have begun, in that order
	Serial  uint64  // for the next call of Since
	Missed  bool    // the reader is so far behind that Groups lacks some
	Ended   bool
	Changed <-chan struct{} // is closed when there may be more
}

// Since returns the groups that have begun since the call that returned serial. Begin with any serial, and ignore those groups.
func (t *Track) Since(serial uint64) News {
	t.mu.Lock()
	defer t.mu.Unlock()
	fresh := t.serial - min(serial, t.serial)
	kept := int(min(fresh, uint64(len(t.begun))))
	return News{slices.Clone(t.begun[len(t.begun)-kept:]), t.serial, uint64(kept) < fresh, t.state.Ended, t.changed.Next()}
}
