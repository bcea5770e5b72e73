package clip

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
)

const (
	// blockSize bounds a block, unless it has only one frame.
	blockSize = 128 << 10
	// A reader loads minWindow bytes at a time. While it reads on and memory is spare, that grows up to maxWindow.
	minWindow, maxWindow = 384 << 10, 8 << 20
)

var errChanged = errors.New("a part of the clip has changed since it was cut")

// block is consecutive samples that lie together in the store: the least that a download reads.
type block struct {
	init        *cmaf.Init
	timescale   uint64 // of the frames' timestamps
	frames      store.Range
	skip, count int    // samples of those frames
	at, size    int64  // in the media data
	kept        []byte // the payloads, if the clip keeps its media
	spliced     bool   // its first sample is video that follows another part
}

// cost is the memory that loading the block takes.
func (b *block) cost() int64 {
	size := b.frames.Size() + int64(rangeCost+sampleCost*b.count)
	if container.Repackaged(b.init) { // its samples are copies
		size += b.size
	}
	if b.spliced { // its first sample is copied
		size += b.size
	}
	return size
}

// extend reports whether the next sample can be in the block, and then adds its frame.
func (b *block) extend(next found) bool {
	frames, ok := b.frames.Through(next.frame)
	if ok = ok && (next.index > 0 || frames.Size() <= blockSize); ok {
		b.frames = frames
	}
	return ok
}

// extent is bytes at an offset of the media data.
type extent struct {
	at   int64
	data []byte
}

// appendExtents appends the samples of the block, which alias its content.
func (b *block) appendExtents(ctx context.Context, extents []extent, content store.Content) ([]extent, error) {
	var samples []cmaf.Sample
	at, index, frames := b.at, 0, container.NewReader(b.init)
	err := content.Each(ctx, func(frame store.Range, payload []byte) error {
		samples, _ = frames.Samples(samples[:0], storedFrame(frame, b.timescale, payload)) // as when it was cut
		for _, s := range samples {
			if index++; b.skip < index && index <= b.skip+b.count {
				if b.spliced && at == b.at {
					s.Payload = slices.Clone(s.Payload)
					breakLink(b.init, s.Payload)
				}
				extents, at = append(extents, extent{at, s.Payload}), at+int64(len(s.Payload))
			}
		}
		return nil
	})
	if err == nil && at != b.at+b.size {
		err = errChanged
	}
	return extents, err
}

// ReaderMemory is how many bytes each reader of the clip takes, beside spare buffers.
func (c *Clip) ReaderMemory() int64 { return c.window }

// Open returns a reader of the file, for one goroutine. The caller must call done.
func (c *Clip) Open(ctx context.Context) (file *io.SectionReader, done func()) {
	r := &reader{ctx: ctx, clip: c}
	return io.NewSectionReader(r, 0, c.Size), r.unload
}

type reader struct {
	ctx  context.Context
	clip *Clip

	loaded      []extent
	first, next int // the blocks that are loaded
	window      int64
	release     func() // of spare buffers; nil = it has none
}

func (r *reader) ReadAt(p []byte, offset int64) (n int, err error) {
	if r.clip.Deleted() {
		return 0, store.ErrDeleted
	}
	for n < len(p) {
		rest, err := r.from(offset + int64(n))
		if err != nil {
			return n, err
		}
		n += copy(p[n:], rest)
	}
	return n, nil
}

// from returns some bytes from an offset on.
func (r *reader) from(offset int64) ([]byte, error) {
	c := r.clip
	if offset >= c.Size {
		return nil, io.EOF
	}
	if offset < int64(len(c.head)) {
		return c.head[offset:], nil
	}
	offset -= int64(len(c.head))
	i, _ := slices.BinarySearchFunc(c.blocks, offset+1, func(b *block, end int64) int { return cmp.Compare(b.at+b.size, end) })
	if b := c.blocks[i]; b.kept != nil {
		return b.kept[offset-b.at:], nil
	}
	if r.loaded == nil || i < r.first || i >= r.next {
		if err := r.load(i); err != nil {
			r.unload()
			return nil, err
		}
	}
	i, _ = slices.BinarySearchFunc(r.loaded, offset+1, func(e extent, end int64) int { return cmp.Compare(e.at+int64(len(e.data)), end) })
	return r.loaded[i].data[offset-r.loaded[i].at:], nil
}

// load reads a window of blocks.
func (r *reader) load(first int) (err error) {
	r.unload()
	r.resize(first == r.next)
	var blocks []*block
	var ranges []store.Range
	room := r.window
	for r.first, r.next = first, first; r.next < len(r.clip.blocks); r.next++ {
		if b := r.clip.blocks[r.next]; b.kept == nil {
			if room -= b.cost(); room < 0 {
				break
			}
			blocks, ranges = append(blocks, b), append(ranges, b.frames)
		}
	}
	for i, content := range store.ReadRanges(r.ctx, ranges) {
		if r.loaded, err = blocks[i].appendExtents(r.ctx, r.loaded, content); err != nil {
			return err
		}
	}
	return nil
}

// resize chooses the next window.
func (r *reader) resize(sequential bool) {
	c := r.clip
	for size := min(4*r.window, maxWindow); sequential && size > c.window; size /= 2 {
		if release, ok := c.buffers.spare.TryAcquire(c.account(), size-c.window); ok {
			r.window, r.release = size, release
			return
		}
	}
	r.window = c.window
}

func (r *reader) unload() {
	if r.release != nil {
		r.release()
	}
	r.loaded, r.release = nil, nil
}
