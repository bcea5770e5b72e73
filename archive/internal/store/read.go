package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/moq"
)

// part is what one chunk has of a group.
type part struct {
	chunk.Span
	key string
}

// locate returns the parts of a group in their order. If the group may get more frames, more is closed when it has changed.
func (t *Track) locate(ctx context.Context, group uint64) (parts []part, more <-chan struct{}, err error) {
	t.mu.Lock()
	if _, ok := t.pending[group]; ok {
		more = t.changed.Next()
	}
	t.mu.Unlock()
	parts, err = t.parts(ctx, group, group)
	return parts, more, err
}

// parts returns those of the groups from first to last, in the order of their chunks.
func (t *Track) parts(ctx context.Context, first, last uint64) (parts []part, err error) {
	t.mu.Lock()
	var pages []*page
	for _, p := range t.state.Pages {
		if p.MinGroup <= last && first <= p.MaxGroup && p.firstReadable() < p.Chunks {
			pages = append(pages, p)
		}
	}
	t.mu.Unlock()
	if t.run.Deleted() {
		return nil, errReadDeleted
	}
	for _, p := range pages {
		err := t.withChunks(ctx, p, func(chunks []chunk.Summary) {
			for _, c := range chunks[p.firstReadable():] {
				key := ""
				for _, s := range c.Spans {
					if s.Group < first || s.Group > last {
						continue
					}
					if key == "" {
						key = t.pageKey(p) + "/" + c.Name()
					}
					parts = append(parts, part{s, key})
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// readChunk reads the bytes of a chunk from offset up to end, or as many as it has.
func (t *Track) readChunk(ctx context.Context, key string, offset, end uint32) ([]byte, error) {
	s := t.run.store
	data, err := t.run.source().read(ctx, key, int64(offset), int64(end-offset))
	if err == nil {
		s.Counters.Reads.Add(1)
		s.Counters.ReadBytes.Add(uint64(len(data)))
	}
	return data, err
}

// Frames yields the frames of a group from an index on, and waits for more while the group is being recorded. A group that was
// cut ends after its last frame; without any, the error is ErrNotFound. Where a chunk is missing or damaged, ErrUnreadable follows
// the last good frame.
func (t *Track) Frames(ctx context.Context, group uint64, from int) iter.Seq2[moq.Frame, error] {
	return t.frames(ctx, group, from, true, nil)
}

// Limiter waits until a read may take so many bytes of memory. They are in use until release is called.
type Limiter func(ctx context.Context, bytes int64) (release func(), err error)

// FramesWithin is like Frames, but asks a limiter before each read. It holds nothing while it waits for more frames.
func (t *Track) FramesWithin(ctx context.Context, group uint64, from int, limit Limiter) iter.Seq2[moq.Frame, error] {
	return t.frames(ctx, group, from, true, limit)
}

// Stored is like Frames, but yields only the frames that are there now.
func (t *Track) Stored(ctx context.Context, group uint64) iter.Seq2[moq.Frame, error] {
	return t.frames(ctx, group, 0, false, nil)
}

func (t *Track) frames(ctx context.Context, group uint64, from int, wait bool, limit Limiter) iter.Seq2[moq.Frame, error] {
	return func(yield func(moq.Frame, error) bool) {
		c := cursor{track: t, group: group, next: from, yield: yield, limit: limit}
		err := c.run(ctx, wait)
		if errors.Is(err, fs.ErrNotExist) {
			if err = nil; c.next == from {
				err = ErrNotFound
			}
		}
		if err != nil && err != errEnough {
			yield(moq.Frame{}, err)
		}
	}
}

// errEnough ends a read whose caller wants no more frames.
var errEnough = errors.New("enough frames")

// cursor reads a group.
type cursor struct {
	track *Track
	group uint64
	next  int // index of the frame to yield
	yield func(moq.Frame, error) bool
	limit Limiter // nil = none

	key    string // of the chunk that was read last
	offset uint32 // where that read ended
}

func (c *cursor) run(ctx context.Context, wait bool) error {
	for {
		parts, more, err := c.track.locate(ctx, c.group)
		if err != nil {
			return err
		}
		if len(parts) == 0 {
			return fs.ErrNotExist
		}
		for _, p := range parts {
			if err := c.read(ctx, p); err != nil {
				return err
			}
		}
		if more == nil || !wait {
			return nil
		}
		select {
		case <-more:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// read yields the frames of a part that have not been read yet.
func (c *cursor) read(ctx context.Context, p part) error {
	end := int(p.First + p.Frames)
	switch {
	case int(p.First) > c.next:
		return fs.ErrNotExist // retention has deleted the frames before
	case end <= c.next:
		return nil
	case p.key == c.key:
		p.Offset = c.offset
	}
	if c.limit != nil {
		release, err := c.limit(ctx, int64(p.End-p.Offset))
		if err != nil {
			return err
		}
		defer release()
	}
	data, err := c.track.readChunk(ctx, p.key, p.Offset, p.End)
	if err != nil {
		return c.track.partFailed(ctx, p, err)
	}
	c.key, c.offset = p.key, p.End
	for c.next < end {
		if c.track.run.Deleted() {
			return errReadDeleted
		}
		r, size, err := chunk.Decode(data)
		if err != nil {
			return c.track.partFailed(ctx, p, fmt.Errorf("%s: frame %d of group %d: %w", p.key, c.next, c.group, err))
		}
		if data = data[size:]; r.Kind != chunk.Frame || r.Group != c.group || r.Index != c.next {
			continue
		}
		if c.next++; !c.yield(moq.Frame{Timestamp: r.Timestamp, Payload: r.Payload}, nil) {
			return errEnough
		}
	}
	c.track.partRead(p)
	return nil
}

// Group says where a group begins.
type Group struct {
	Number    uint64
	Timestamp uint64 // of its first frame
	Date      int64  // when it was live, in milliseconds since 1970
}

// Query selects groups.
type Query struct {
	// Pages reports whether to look at a page; nil = all. It must not call the track.
	Pages func(Extent) bool
	// Limit is about the most groups to return; 0 = all. Beyond it the older ones are thinned out evenly.
	Limit int
	// AsArrived leaves each group the date of its arrival, see [Track.Sort].
	AsArrived bool
}

// Groups returns the listed groups of the pages that q selects, by number.
func (t *Track) Groups(ctx context.Context, q Query) (groups []Group, err error) {
	t.mu.Lock()
	pages := slices.DeleteFunc(slices.Clone(t.state.Pages), func(p *page) bool { return p.Groups == 0 || q.Pages != nil && !q.Pages(p.Extent) })
	total := 0
	for _, p := range pages {
		total += p.Groups
	}
	t.mu.Unlock()
	older, stride := 0, 1
	if half := max(q.Limit/2, 1); q.Limit > 0 && total > q.Limit {
		older = total - half
		stride = (older + half - 1) / half
	}
	seen := 0
	for _, p := range pages {
		err := t.withChunks(ctx, p, func(chunks []chunk.Summary) {
			for _, c := range chunks[p.Unlisted:] {
				for _, s := range c.Spans {
					if !begins(s) {
						continue
					}
					if seen >= older || seen%stride == 0 {
						groups = append(groups, Group{s.Group, s.Timestamp, s.Arrival})
					}
					seen++
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if q.AsArrived {
		slices.SortFunc(groups, byNumber)
	} else {
		t.Sort(groups)
	}
	return groups, nil
}

func byNumber(a, b Group) int { return cmp.Compare(a.Number, b.Number) }

// A group that arrived between these times later than the next one suggests came late, as after a restart. Less is jitter or
// drift; more is a jump of the timestamps.
const minLate, maxLate = 500 * time.Millisecond, 2 * time.Minute

// Sort sorts groups by number, and dates those that arrived late by the ones that follow.
func (t *Track) Sort(groups []Group) {
	slices.SortFunc(groups, byNumber)
	for i := len(groups) - 2; i >= 0; i-- {
		g, next := &groups[i], groups[i+1]
		if next.Timestamp < g.Timestamp {
			continue
		}
		expected := next.Date - t.Time(next.Timestamp-g.Timestamp).Milliseconds()
		if late := g.Date - expected; minLate.Milliseconds() < late && late <= maxLate.Milliseconds() {
			g.Date = expected
		}
	}
}
