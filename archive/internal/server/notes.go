package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

// maxSelections and maxDeletions bound the notes. The oldest are forgotten.
const maxSelections, maxDeletions = 8, 20_000

// notes keep the recorder from fetching what was left out or deleted on purpose, also after a restart.
type notes struct {
	store  *store.Store
	saving sync.Mutex // keeps the versions of the file in order

	mu         sync.Mutex          // guards what follows
	Selections []selection         `json:"selections"`          // the newest first
	Deletions  map[string]deletion `json:"deletions,omitempty"` // by inventory.ID
}

// selection is a value that record.broadcasts has had.
type selection struct {
	Patterns []string  `json:"patterns"`
	Since    time.Time `json:"since,omitzero"`

	parsed token.Patterns
}

type deletion struct {
	At   time.Time `json:"at"`
	Last int64     `json:"last"` // arrival of the run's last frame
}

// load reads the notes of the last process. After an error they begin anew.
func (n *notes) load(from *store.Store) error {
	n.store = from
	doc, err := from.Notes()
	if err == nil {
		err = json.Unmarshal(doc, n)
	}
	for i := 0; err == nil && i < len(n.Selections); i++ {
		n.Selections[i].parsed, err = token.ParsePatterns(n.Selections[i].Patterns)
	}
	if err != nil {
		n.Selections, n.Deletions = nil, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// edit changes the notes and stores them. They hold for this process even if that fails, which the store logs.
func (n *notes) edit(change func()) {
	n.saving.Lock()
	defer n.saving.Unlock()
	n.mu.Lock()
	change()
	doc, err := json.Marshal(n)
	n.mu.Unlock()
	if err == nil {
		_ = n.store.SaveNotes(doc)
	}
}

// choose sets the patterns of the broadcasts to record.
func (n *notes) choose(now time.Time, patterns token.Patterns) {
	n.edit(func() {
		if len(n.Selections) == 0 {
			now = time.Time{} // nothing has said no before
		} else if slices.Equal(n.Selections[0].parsed, patterns) {
			return
		}
		n.Selections = slices.Insert(n.Selections[:min(len(n.Selections), maxSelections-1)], 0, selection{patterns.Strings(), now, patterns})
	})
}

// matches reports whether the patterns name a broadcast, and since when they have without interruption.
func (n *notes) matches(broadcast string) (since time.Time, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.Selections {
		if !s.parsed.Match(broadcast) {
			break
		}
		since, ok = s.Since, true
	}
	return since, ok
}

// deleting notes runs that are about to be deleted.
func (n *notes) deleting(now time.Time, runs []*store.Run) {
	added := make(map[string]deletion)
	for _, run := range runs {
		for _, id := range []string{recorder.SourceID(run), ""} {
			key := replay.RecordingID(run.Broadcast, id)
			added[key] = deletion{now, max(added[key].Last, run.Extent().Last, run.Started().UnixMilli())}
		}
	}
	n.edit(func() {
		if n.Deletions == nil {
			n.Deletions = make(map[string]deletion)
		}
		maps.Copy(n.Deletions, added)
		keys := slices.SortedFunc(maps.Keys(n.Deletions), func(a, b string) int { return cmp.Compare(n.Deletions[b].Last, n.Deletions[a].Last) })
		for _, key := range keys[min(len(keys), maxDeletions):] {
			delete(n.Deletions, key)
		}
	})
}

// deleted is [recorder.Config.Deleted].
func (n *notes) deleted(broadcast, id string) time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.Deletions[replay.RecordingID(broadcast, id)].At
}
