package moq

import (
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// Group is an append-only sequence of frames. Readers join, skip and drop whole groups. It is
// stored once, in the frame encoding that most readers use (moq-lite-05 and later), so that it can
// be sent without copying.
type Group struct {
	// Sequence is the group's number in its track. Gaps are normal.
	Sequence uint64
	track    *Track
	first    int // index of the first available frame; above 0 if the start is missing

	set *objectSet // if its frames are merged from objects
	sub *subgroup  // if it is only one sequence of such objects

	published atomic.Pointer[groupSnapshot] // nil before the first flush

	// Guarded by track.mu:
	frames    []frameMark // frames started
	chunks    [][]byte    // encoded frames; a chunk never grows beyond its capacity
	size      int         // bytes in chunks
	allocated int         // their capacity, without those shared with a subgroup
	objects   []Object    // for each frame of a subgroup, or of a group that was fetched as objects
	pending   uint64      // missing payload bytes of the last frame
	finished  bool        // no more frames will follow
	afterEnd  uint64      // one past the end that CloseAt has stated; 0 = unknown
	err       error       // why it ended early; chunks are gone
	notes     []frameNote // what protocols keep with frames, in their order
	noted     int         // bytes in notes and objects, with their overhead
	writers   []*feed     // feeds that write it; two while a route changes
	backfill  bool        // fetched: never the live edge
	framed    bool        // it is in track.framed
	arrival   uint64      // position in the track's arrival order
	ordinal   uint64      // how many whole groups arrived before it
	arrivedAt time.Time   // when it started to arrive; zero = unknown
	began     int64       // the earliest at which it can have begun, in Unix ms; 0 = unknown
	endedAt   time.Time   // when its last frame or object had come; zero = not yet, or unknown

	measuredSpan Limit // of the frames that the track's encodedRate has counted; guarded by track.mu

	entry cacheEntry
}

// frameMark is the position of a frame in the encoded bytes.
type frameMark struct {
	timestamp uint64
	start     uint32 // start of the header
	body      uint32 // start of the payload
	size      uint32 // declared size of the payload
}

const (
	minChunk = 256
	maxChunk = 32 << 10
	// maxHeader is the longest frame header: two varints of 8 bytes.
	maxHeader = 16
	// groupOverhead is the memory of a group besides its payload: the struct, its places in the
	// track and the cache, slice headers.
	groupOverhead = 512
)

// beginLocked appends the header of the next frame.
func (g *Group) beginLocked(timestamp, size uint64) error {
	switch {
	case g.err != nil:
		return g.err
	case g.finished || g.pending > 0:
		return ErrWrongSize
	case timestamp > wire.MaxVarint || !g.keepsTimeLocked(timestamp):
		return ErrTimestamp
	case size > MaxFrame:
		return ErrFrameTooLarge
	case g.sub == nil && (len(g.frames) >= MaxFrames || g.size+g.noted+maxHeader+int(size) > MaxGroup): // see objectSet.reserve
		return ErrGroupTooLarge
	}
	var prev uint64
	if n := len(g.frames); n > 0 {
		prev = g.frames[n-1].timestamp
	}
	delta := int64(timestamp) - int64(prev)
	if delta < wire.MinDelta || delta > wire.MaxDelta {
		return ErrTimestamp
	}
	var scratch [maxHeader]byte
	head := wire.QUIC.AppendZigzag(scratch[:0], delta)
	head = wire.AppendVarint(head, size)
	mark := frameMark{timestamp: timestamp, start: uint32(g.size), size: uint32(size)}
	g.appendLocked(head, g.track.cache.stored(int(size)))
	mark.body = uint32(g.size)
	g.frames = append(g.frames, mark)
	g.pending = size
	return nil
}

// writeLocked appends payload to the last frame.
func (g *Group) writeLocked(p []byte) error {
	if g.err != nil {
		return g.err
	}
	if uint64(len(p)) > g.pending {
		return ErrWrongSize
	}
	if len(p) == 0 {
		return nil
	}
	size := int(g.frames[len(g.frames)-1].size)
	wanted := max(0, g.track.cache.stored(size)-(size-int(g.pending)))
	n := min(len(p), wanted)
	g.pending -= uint64(len(p))
	g.appendLocked(p[:n], wanted-n)
	g.appendZerosLocked(len(p) - n)
	return nil
}

// zeros stands in for the payload that a cache does not store. Nothing writes to it.
var zeros [maxChunk]byte

// appendZerosLocked adds n zeros in chunks that are full, so that nothing is appended to them.
func (g *Group) appendZerosLocked(n int) {
	for g.size += n; n > 0; n -= len(zeros) {
		part := min(n, len(zeros))
		g.chunks = append(g.chunks, zeros[:part:part])
		g.allocated += part
	}
}

// appendLocked stores p and reserves room for expected bytes, but never more than have already
// arrived, so that a peer cannot control our allocations.
func (g *Group) appendLocked(p []byte, expected int) {
	g.size += len(p)
	if n := len(g.chunks); n > 0 {
		last := g.chunks[n-1]
		room := min(cap(last)-len(last), len(p))
		g.chunks[n-1] = append(last, p[:room]...)
		p = p[room:]
	}
	if len(p) == 0 {
		return
	}
	room := min(expected, max(g.size, minChunk), maxChunk)
	chunk := make([]byte, len(p), len(p)+room)
	copy(chunk, p)
	g.chunks = append(g.chunks, chunk)
	g.allocated += cap(chunk)
}

// frameNote is a note, and the index of its frame in Group.frames.
type frameNote struct {
	frame int
	data  []byte
}

// noteSlot is the memory of a note besides its bytes.
const noteSlot = 64

// noteLocked stores a note with the last frame.
func (g *Group) noteLocked(note []byte) {
	g.notes = append(g.notes, frameNote{len(g.frames) - 1, note})
	g.noted += len(note) + noteSlot
}

// memoryLocked is the memory that the cache counts for the group.
func (g *Group) memoryLocked() int64 {
	n := int64(groupOverhead+g.noted+g.allocated) + 24*int64(cap(g.frames)+cap(g.chunks))
	if g.set != nil {
		n += g.set.memory
	}
	return n
}

// failureLocked returns why readers get no more of the frames, or nil.
func (g *Group) failureLocked() error {
	switch {
	case g.err != nil:
		return g.err
	case g.sub != nil:
		return g.sub.reset
	case g.set != nil:
		return g.set.failed
	}
	return nil
}

// readableLocked reports whether a new reader can have the frames.
func (g *Group) readableLocked() bool {
	return g.failureLocked() == nil && (g.set == nil || g.set.listed)
}

// emptyLocked reports whether no frame or object has begun.
func (g *Group) emptyLocked() bool { return len(g.frames) == 0 && (g.set == nil || !g.set.largest.Set) }

// spanLocked returns the first and the last timestamp of a group that is not empty.
func (g *Group) spanLocked() (first, last uint64) {
	if g.set != nil {
		return g.set.start, g.set.top
	}
	return g.frames[0].timestamp, g.frames[len(g.frames)-1].timestamp
}

// largestLocked returns the index of the last frame of such a group or, with objects, the highest id.
func (g *Group) largestLocked(objects bool) int {
	if objects && g.set != nil {
		return frameOf(g.set.largest.V)
	}
	return max(g.first+len(g.frames)-1, 0)
}

// firstArrivalLocked returns a place in the order of arrival that no part of g comes before.
func (g *Group) firstArrivalLocked() uint64 {
	if g.set != nil {
		return g.set.arrival
	}
	return g.arrival
}

// arrivingLocked reports whether the group is known to lack data. One with a complete subgroup may just wait for its end.
func (g *Group) arrivingLocked() bool {
	return len(g.writers) > 0 && (g.set == nil || len(g.set.open) > 0 && g.set.closed == 0)
}

// endLocked drops the data and stores the reason, which readers get from now on.
func (g *Group) endLocked(err error) {
	if g.err != nil {
		return
	}
	g.err = err
	g.chunks, g.frames, g.notes, g.objects = nil, nil, nil, nil
	if g.set != nil {
		g.set.drop(err)
	}
	g.publishLocked()
}

// indexOf returns the position of a group with that sequence, or where it would be.
func indexOf(groups []*Group, sequence uint64) int {
	if n := len(groups); n > 0 && groups[n-1].Sequence < sequence {
		return n // usually the newest is last
	}
	return sort.Search(len(groups), func(i int) bool { return groups[i].Sequence >= sequence })
}

// without removes g from groups.
func without(groups []*Group, g *Group) []*Group { return cut(groups, indexOf(groups, g.Sequence)) }

// cut removes the group at i.
func cut(groups []*Group, i int) []*Group { return cutRange(groups, i, i+1) }

// cutRange removes groups[from:to], and moves the shorter side.
func cutRange(groups []*Group, from, to int) []*Group {
	if from > len(groups)-to {
		return slices.Delete(groups, from, to)
	}
	copy(groups[to-from:], groups[:from])
	clear(groups[:to-from])
	return groups[to-from:]
}

// newest returns the last of groups, or nil.
func newest(groups []*Group) *Group {
	if len(groups) == 0 {
		return nil
	}
	return groups[len(groups)-1]
}
