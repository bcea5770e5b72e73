package moq

import (
	"context"
	"time"
)

// GroupReader is a cursor in a group. Copies are independent. Only one goroutine can use a cursor
// at a time.
type GroupReader struct {
	g     *Group
	frame int    // index into g.frames for pos
	pos   uint32 // next byte to read
	chunk int    // index of the chunk that contains pos
	base  uint32 // position of that chunk's first byte

	from, below uint64 // the ids wanted of a subgroup; below = 0: no limit
	fetch       bool   // it ends when the group is idle
}

func (r *GroupReader) snapshot() *groupSnapshot {
	g := r.g.snapshot()
	if r.fetch && g.idle {
		g = new(*g)
		g.finished = true
	}
	return g
}

// newGroupReaderLocked starts at frame start of the group. ok is false if that frame is missing.
func newGroupReaderLocked(g *Group, start int) (r GroupReader, ok bool) {
	return GroupReader{g: g, frame: max(start-g.first, 0)}, start >= g.first || len(g.frames) == 0 && g.first == 0
}

// Sequence is the group's number.
func (r *GroupReader) Sequence() uint64 { return r.g.Sequence }

// Group returns the group.
func (r *GroupReader) Group() *Group { return r.g }

// Arrived returns when the group started to arrive. Zero: unknown.
func (r *GroupReader) Arrived() time.Time {
	r.g.track.mu.Lock()
	defer r.g.track.mu.Unlock()
	return r.g.arrivedAt
}

// State is the state of a group for a cursor.
type State uint8

const (
	// Open: more data may follow.
	Open State = iota
	// Done: the group is complete and has been read.
	Done
	// Aborted: the group ended early, see the error.
	Aborted
)

// Raw returns the next bytes in the frame encoding of moq-lite-05 and later (zigzag timestamp
// delta, size, payload). They can end anywhere and never change. The result is empty if there is
// nothing new. After state Done nothing follows. Raw works only for cursors that start at the first
// available frame.
func (r *GroupReader) Raw() (run []byte, state State, err error) {
	g := r.snapshot()
	if g.err != nil {
		return nil, Aborted, g.err
	}
	run = r.run(g, g.size)
	r.pos += uint32(len(run))
	for r.frame < len(g.frames) && g.frames[r.frame].start < r.pos {
		r.frame++
	}
	if r.pos < g.size {
		return run, Open, nil
	}
	return run, g.restState(), nil
}

// Frames is the number of frames started so far, including those before the cursor's start.
func (r *GroupReader) Frames() int { return r.frame }

// First is the index of the first available frame.
func (r *GroupReader) First() int { return r.g.first }

// Indivisible reports whether the group has one frame and will not get more, so that a part of it
// is useless.
func (r *GroupReader) Indivisible() bool {
	g := r.snapshot()
	if sub := r.g.sub; sub != nil && (!sub.EndsGroup || sub.First > 0) {
		return false
	}
	return g.finished && r.g.first+len(g.frames) == 1
}

// Fits reports whether the group is complete, and has at most so many bytes in the encoding of Raw.
func (r *GroupReader) Fits(bytes int) bool {
	g := r.snapshot()
	return g.finished && int(g.size) <= bytes
}

// run returns the contiguous bytes of g from pos, up to limit.
func (r *GroupReader) run(g *groupSnapshot, limit uint32) []byte {
	for r.chunk < len(g.sealed) && int(r.pos-r.base) >= len(g.sealed[r.chunk]) {
		r.base += uint32(len(g.sealed[r.chunk]))
		r.chunk++
	}
	c := g.tail
	if r.chunk < len(g.sealed) {
		c = g.sealed[r.chunk]
	}
	at, end := int(r.pos-r.base), min(len(c), int(limit-r.base))
	if at >= len(c) {
		return nil
	}
	return c[at:end:end]
}

// Part is a piece of a group for protocols with another encoding: the header fields of a frame, if
// Start is set, and the payload available so far.
type Part struct {
	Group     uint64 // its number
	Index     int    // of the frame in its group
	Start     bool
	Timestamp uint64
	Previous  uint64 // timestamp of the previous frame; 0 for the cursor's first
	Size      uint64
	Payload   []byte // like Raw's bytes
	// Note is additional data that the writer's protocol keeps with a frame. It is set only with
	// Start, and usually nil. Other protocols ignore it.
	Note []byte
	// Object is set with Start for readers of a subgroup or of fetched objects. It must not be changed.
	Object *Object
	// Skipped is set by a sender for its encoder: how many ids its stream leaves out before this one.
	Skipped uint64
	// UnusedBelow is set likewise, with the first frame of a group: how many numbers directly below the group are unused.
	UnusedBelow uint64
}

// ID returns the id of the object that a part starts. That of a plain frame is its index.
func (p Part) ID() uint64 {
	if p.Object != nil {
		return p.Object.ID
	}
	return uint64(p.Index)
}

// Next returns the next part. ok is false if there is nothing new. After state Done nothing
// follows.
func (r *GroupReader) Next() (p Part, state State, ok bool, err error) {
	g := r.snapshot()
	if g.err != nil {
		return p, Aborted, false, g.err
	}
	for r.frame < len(g.objects) && g.objects[r.frame].ID < r.from {
		r.frame++
	}
	if r.below > 0 && r.pastRange(g) {
		return p, Done, false, nil
	}
	if r.frame >= len(g.frames) {
		return p, g.restState(), false, nil
	}
	f := g.frames[r.frame]
	p.Group, p.Index = r.g.Sequence, r.g.first+r.frame
	if r.pos < f.body {
		p.Start, p.Timestamp, p.Size = true, f.timestamp, uint64(f.size)
		p.Note = g.note(r.frame)
		if r.frame < len(g.objects) {
			p.Object = &g.objects[r.frame]
		}
		if r.pos > 0 {
			p.Previous = g.frames[r.frame-1].timestamp
		}
		r.pos = f.body
	}
	end := f.body + f.size
	p.Payload = r.run(g, min(g.size, end))
	r.pos += uint32(len(p.Payload))
	if r.pos == end {
		r.frame++
	}
	if r.frame == len(g.frames) {
		state = g.restState()
	}
	return p, state, p.Start || len(p.Payload) > 0, nil
}

// pastRange reports whether no further object of a subgroup can be wanted.
func (r *GroupReader) pastRange(g *groupSnapshot) bool {
	return r.frame < len(g.objects) && g.objects[r.frame].ID >= r.below || r.frame > 0 && g.objects[r.frame-1].ID+1 >= r.below
}

// Err returns why the group ended early, or nil.
func (r *GroupReader) Err() error { return r.g.snapshot().err }

// Wait blocks until there may be something new to read.
func (r *GroupReader) Wait(ctx context.Context) error {
	return r.g.track.wait(ctx, func() bool {
		g := r.snapshot()
		return g.err != nil || g.finished || r.pos < g.size && (r.pos > 0 || r.frame < len(g.frames))
	})
}

// ReadFrame waits for the next whole frame. ok is false, without an error, at the end of the group.
func (r *GroupReader) ReadFrame(ctx context.Context) (f Frame, ok bool, err error) {
	for {
		f, state, err := r.frameNow()
		if state != Open || f.Payload != nil || err != nil {
			return f, f.Payload != nil, err
		}
		if err := r.g.track.wait(ctx, r.frameReady); err != nil {
			return Frame{}, false, err
		}
	}
}

// frameReady reports whether frameNow has a result.
func (r *GroupReader) frameReady() bool {
	g := r.snapshot()
	return g.err != nil || g.finished || r.frame < g.whole
}

// frameNow returns the next frame if it is complete; then Payload is not nil.
func (r *GroupReader) frameNow() (f Frame, state State, err error) {
	g := r.snapshot()
	switch {
	case g.err != nil:
		return f, Aborted, g.err
	case r.frame >= len(g.frames):
		return f, g.restState(), nil
	case r.frame >= g.whole:
		return f, Open, nil
	}
	mark := g.frames[r.frame]
	f = Frame{Timestamp: mark.timestamp, Payload: make([]byte, 0, mark.size)}
	r.pos = mark.body
	for end := mark.body + mark.size; r.pos < end; {
		run := r.run(g, end)
		f.Payload = append(f.Payload, run...)
		r.pos += uint32(len(run))
	}
	r.frame++
	return f, Open, nil
}
