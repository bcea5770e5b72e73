package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

const (
	// Neighbouring ranges are read together, up to maxRequest bytes and across at most maxSkip, which is the record that ends a group.
	maxRequest, maxSkip = 8 << 20, 64
	// parallelReads is how many requests one call of ReadRanges makes at a time.
	parallelReads = 8
)

// Range locates consecutive frames of a group in one chunk. Chunks are only appended to, so it stays valid until they are deleted.
type Range struct {
	Timestamp uint64 // of the frame, in a range from [Content.Each]

	track *Track
	part  part
	whole bool // it has all that the chunk has of the group
}

// Group returns the number of the group.
func (r Range) Group() uint64 { return r.part.Group }

// First returns the index of the first frame in its group.
func (r Range) First() int { return int(r.part.First) }

// Frames returns the number of frames.
func (r Range) Frames() int { return int(r.part.Frames) }

// Size returns the bytes that reading the range takes.
func (r Range) Size() int64 { return int64(r.part.End - r.part.Offset) }

// Through extends the range to the end of a later one of its group. ok is false if that is in another chunk.
func (r Range) Through(last Range) (_ Range, ok bool) {
	r.part.End, r.part.Frames = last.part.End, last.part.First+last.part.Frames-r.part.First
	return r, r.part.key == last.part.key
}

// Ranges locates the frames that are stored now of the groups from first to last, in their order.
func (t *Track) Ranges(ctx context.Context, first, last uint64) (ranges []Range, err error) {
	parts, err := t.parts(ctx, first, last)
	slices.SortStableFunc(parts, func(a, b part) int { return cmp.Compare(a.Group, b.Group) })
	var next uint16 // frame of the group
	for i, p := range parts {
		if i > 0 && parts[i-1].Group != p.Group {
			next = 0
		}
		if end := p.First + p.Frames; p.First <= next && next < end {
			p.First, p.Frames, next = next, end-next, end
			ranges = append(ranges, Range{track: t, part: p, whole: true})
		}
	}
	return ranges, err
}

// Content is what was read of a range.
type Content struct {
	Range
	data []byte
	err  error
}

// request is one read of a chunk, for several ranges.
type request struct {
	offset, end uint32
	contents    []*Content
}

// ReadRanges reads ranges with few requests, several at a time. The caller bounds their total size.
func ReadRanges(ctx context.Context, ranges []Range) []Content {
	contents := make([]Content, len(ranges))
	for i, r := range ranges {
		contents[i].Range = r
	}
	var reading errgroup.Group
	reading.SetLimit(parallelReads)
	for _, r := range coalesce(contents) {
		reading.Go(func() error { r.read(ctx); return nil })
	}
	_ = reading.Wait() // errors are in the contents
	return contents
}

func coalesce(contents []Content) (requests []*request) {
	latest := make(map[string]*request)
	for i := range contents {
		p := contents[i].part
		r := latest[p.key]
		if r == nil || p.Offset < r.offset || p.Offset > r.end+maxSkip || p.End-r.offset > maxRequest {
			r = &request{offset: p.Offset}
			requests, latest[p.key] = append(requests, r), r
		}
		r.end, r.contents = max(r.end, p.End), append(r.contents, &contents[i])
	}
	return requests
}

func (r *request) read(ctx context.Context) {
	first := r.contents[0]
	data, err := first.track.readChunk(ctx, first.part.key, r.offset, r.end)
	for _, c := range r.contents {
		c.data, c.err = data[min(int(c.part.Offset-r.offset), len(data)):], err
	}
}

// Each calls take with the range and the payload of each frame, and stops at its first error. After the last good frame it returns
// ErrUnreadable if the chunk is missing or damaged, and ErrNotFound if it has been deleted.
func (c Content) Each(ctx context.Context, take func(frame Range, payload []byte) error) error {
	if c.track.run.Deleted() {
		return errReadDeleted
	}
	if c.err != nil {
		return c.failed(ctx, c.err)
	}
	frame := Range{track: c.track, part: c.part}
	p := &frame.part
	for p.Frames = 1; p.First < c.part.First+c.part.Frames; p.Offset = p.End {
		r, size, err := chunk.Decode(c.data[p.Offset-c.part.Offset:])
		if err != nil {
			return c.failed(ctx, fmt.Errorf("%s: frame %d of group %d: %w", p.key, p.First, p.Group, err))
		}
		if p.End = p.Offset + uint32(size); r.Kind != chunk.Frame || r.Group != p.Group || r.Index != int(p.First) {
			continue
		}
		frame.Timestamp = r.Timestamp
		if err := take(frame, r.Payload); err != nil {
			return err
		}
		p.First++
	}
	if c.whole {
		c.track.partRead(c.part)
	}
	return nil
}

func (c Content) failed(ctx context.Context, cause error) error {
	err := c.track.partFailed(ctx, c.part, cause)
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNotFound
	}
	return err
}
