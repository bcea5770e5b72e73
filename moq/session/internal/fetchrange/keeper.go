package fetchrange

import (
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

// maxKept is how many bytes of a range are cached, so that a long one does not push live groups out of the cache.
const maxKept = 16 << 20

// keeper caches the whole groups of a range that passes through, for the next viewer who asks for them.
type keeper struct {
	track   *moq.Track // nil: it is not live here, and nothing is cached
	request Request    // that the objects answer

	group uint64
	begun bool             // an object of group has passed
	w     *moq.GroupWriter // nil: group is not cached
	bytes uint64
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
	k.bytes += entryOverhead + uint64(len(h.Properties)) + min(h.Size, maxKept)
	if k.w != nil && (k.bytes > maxKept || k.w.BeginObject(h.Timestamp, h.Size, h.Object) != nil) {
		k.w = nil
	}
}

func (k *keeper) write(p []byte) {
	if k.w == nil {
		return
	}
	if _, err := k.w.Write(p); err != nil {
		k.w = nil
	}
}

// endGroup is called when no more objects of the group follow.
func (k *keeper) endGroup() {
	if k.w != nil {
		k.w.Keep()
		k.w = nil
	}
}
