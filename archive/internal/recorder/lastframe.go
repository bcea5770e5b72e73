package recorder

import (
	"strings"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// LastFrame returns when the newest media or data of a run arrived, in milliseconds since 1970. The control API decides by it whether
// any of the run is private. Catalogs and indexes do not count, since they only describe the rest, and go on until the run ends.
func LastFrame(run *store.Run) int64 {
	last := run.LastMedia()
	for _, t := range run.Tracks() {
		if t.Format().Kind == "" && !isCatalog(t.Name) && !strings.HasSuffix(t.Name, hlsindex.Suffix) {
			last = max(last, t.Extent().Last)
		}
	}
	return last
}
