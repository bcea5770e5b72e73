package agentdocs

import (
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// streamIndex has the positions of the streams in their list.
type streamIndex struct {
	byID   map[string]int
	byName map[[2]string]int // by scope and namespace
}

func newStreamIndex(streams []store.Route) streamIndex {
	index := streamIndex{make(map[string]int, len(streams)), make(map[[2]string]int, len(streams))}
	for i, r := range streams {
		index.byID[r.Stream], index.byName[[2]string{r.Scope, r.Namespace}] = i, i
	}
	return index
}

// StreamByID finds a stream by its id.
func (t *Snapshot) StreamByID(id string) (store.Route, bool) {
	i, ok := t.index().byID[id]
	if !ok {
		return store.Route{}, false
	}
	return t.streams()[i], true
}

// StreamAt finds the stream that has a broadcast, given its full path: the deepest one at or above it. If the name has just passed
// to that stream, the former owner may have published there until since; otherwise since is zero.
func (t *Snapshot) StreamAt(path string) (stream store.Route, since time.Time, ok bool) {
	scope, name, _ := strings.Cut(path, "/")
	for at := range rights.Upward(name) {
		key := [2]string{scope, at}
		if h, passed := t.handovers[key]; passed && h.At.Add(ownership.Settle).After(since) {
			since = h.At.Add(ownership.Settle)
		}
		if i, exists := t.index().byName[key]; exists {
			return t.streams()[i], since, true
		}
	}
	return store.Route{}, time.Time{}, false
}
