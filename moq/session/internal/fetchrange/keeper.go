package fetchrange

import (
	"context"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

const (
	// maxKept is how many bytes of a range are cached, so that a long one does not push live groups out of the cache.
	maxKept = 16 << 20
	// maxCollected is how many bytes the unfinished groups from one session can have. The cache does not count those,
	// and a viewer who stalls would hold one with each fetch.
	maxCollected = 32 << 20
)

// keeper caches the whole groups of a range that passes through, for the next viewer who asks for them.
type keeper struct {
	track   *moq.Track // nil: it is not live here, and nothing is cached
	request Request    // that the objects answer
	window  *Window    // of their source

	lifetime context.Context // of track, when the fetch began

	group uint64
	begun bool             // an object of group has passed
	w     *moq.GroupWriter // nil: group is not cached
	bytes uint64

	collected int64 // what w counts in the window
}

func (k *keeper) begin(group uint64, h ingress.ObjectHeader) {
	if k.track == nil {
		return
	}
	if !k.begun || group != k.group {
		k.endGroup()
		k.group, k.begun = group, true
		if r := k.request.Within(group, group); r.From.ID == 0 && r.To.ID == Last && k.track.HasObjects() {
			k.w = k.track.Backfill(group)
		}
	}
	size := entryOverhead + uint64(len(h.Properties)) + min(h.Size, maxKept)
	k.bytes += size
	if k.w == nil {
		return
	}
	k.collected += int64(size)
	full := k.window.collected.Add(int64(size)) > maxCollected || k.bytes > maxKept
	if full || k.w.BeginObject(h.Timestamp, h.Size, h.Object) != nil {
		k.drop()
	}
}

func (k *keeper) write(p []byte) {
	if k.w == nil {
		return
	}
	if _, err := k.w.Write(p); err != nil {
		k.drop()
	}
}

// endGroup is called when no more objects of the group follow.
func (k *keeper) endGroup() {
	if k.w != nil {
		k.w.Keep(k.lifetime)
		k.drop()
	}
}

// drop lets go of the current group.
func (k *keeper) drop() {
	k.window.collected.Add(-k.collected)
	k.w, k.collected = nil, 0
}
