// Package rewind reads a track of a replay from far back.
//
// A track has one feed, which all its subscribers share, and which keeps only the last seconds. So a reader from far back
// fetches group after group by number ([Cursor]), and uses the feed only to learn how far the track has come ([Feed]). When it
// has caught up, its fetches find the feed's groups in the cache, so there is no moment of changing over.
package rewind

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// A cursor fetches aheadTime of media ahead, as at least minAhead and at most maxAhead groups. Audio may have a group for
	// each frame, and then needs many in flight.
	aheadTime          = 4 * time.Second
	minAhead, maxAhead = 2, 32
	// maxScan is how many missing groups in a row are tried one by one, before the end of the hole is searched for.
	maxScan = 32
	// timeout is how long a group may fail to start, retries included. A lost link is replaced within that time.
	timeout = 10 * time.Second
)

// Cursor returns the groups of a track in order, and skips those that do not exist. Only one goroutine can use it at a time.
type Cursor struct {
	t        *moq.Track
	priority uint8
	backward bool
	top      uint64 // if backward: the group at position 0

	next   uint64         // position: the number of a group or, if backward, how far it is below top
	ahead  []*moq.Fetched // from next on; nil where the fetch has failed at once
	window int            // how many groups to have in ahead
	missed int            // groups in a row that did not exist

	stamp   uint64 // first timestamp of the last group
	stamped bool
}

// Forward returns a cursor at a group. The caller holds the track, and closes the cursor.
func Forward(t *moq.Track, from uint64, priority uint8) *Cursor {
	return &Cursor{t: t, priority: priority, next: from, window: 1}
}

// Backward returns a cursor that goes to ever lower numbers.
func Backward(t *moq.Track, from uint64, priority uint8) *Cursor {
	return &Cursor{t: t, priority: priority, backward: true, top: from, window: 1}
}

// Position is the next group that the cursor tries.
func (c *Cursor) Position() uint64 { return c.convert(c.next) }

// convert turns a position into a group's number, and the reverse.
func (c *Cursor) convert(n uint64) uint64 {
	if c.backward {
		return c.top - n
	}
	return n
}

// Next returns the next group that exists, once it has begun to arrive; nil if there is none up to last, which is included.
// The caller closes the group. If ctx ends, the cursor can be used again.
func (c *Cursor) Next(ctx context.Context, last uint64) (*moq.Fetched, error) {
	end := min(c.convert(last), math.MaxUint64-1)
	for c.next <= end {
		if c.missed >= maxScan {
			c.Close()
			found, err := search(c.next, end, func(positions []uint64) (int, error) { return c.probe(ctx, positions) })
			if err != nil {
				return nil, err
			}
			c.next, c.missed, c.window = found, 0, 1
			continue
		}
		for n := uint64(len(c.ahead)); n < uint64(c.window) && n <= end-c.next; n++ {
			c.ahead = append(c.ahead, c.start(ctx, c.next+n))
		}
		started := c.ahead[0]
		c.ahead[0] = nil
		f, err := await(ctx, c.t, started, c.Position(), 0, c.priority)
		if err != nil && !errors.Is(err, moq.ErrNotFound) {
			return nil, err
		}
		c.ahead, c.next = c.ahead[1:], c.next+1
		if err == nil {
			c.adapt(ctx, f)
			return f, nil
		}
		c.missed++
		c.window = max(c.window, min(1+c.missed, maxAhead/2))
	}
	return nil, nil
}

// start begins to fetch the group at a position. After an error it returns nil, and await tries again.
func (c *Cursor) start(ctx context.Context, position uint64) *moq.Fetched {
	f, _ := c.t.Fetch(ctx, c.convert(position), 0, c.priority)
	return f
}

// adapt sets the window by the duration of the groups. It starts at one, so that the first group has the link to itself.
func (c *Cursor) adapt(ctx context.Context, f *moq.Fetched) {
	wanted := minAhead
	stamp, ok := FirstTimestamp(f)
	if info, err := c.t.Info(ctx); ok && c.stamped && err == nil {
		step := duration(max(stamp, c.stamp)-min(stamp, c.stamp), info.Timescale)
		wanted = int(min(max(aheadTime/max(step, 1), minAhead), maxAhead))
	}
	c.stamp, c.stamped = stamp, ok
	c.window, c.missed = min(2*c.window, wanted), 0
}

// probe returns the index of the first position whose group exists, or their number.
func (c *Cursor) probe(ctx context.Context, positions []uint64) (int, error) {
	started := make([]*moq.Fetched, len(positions))
	for i, position := range positions {
		started[i] = c.start(ctx, position)
	}
	for i, position := range positions {
		f, err := await(ctx, c.t, started[i], c.convert(position), 0, c.priority)
		if !errors.Is(err, moq.ErrNotFound) {
			closeAll(append(started[i+1:], f))
			return i, err
		}
	}
	return len(positions), nil
}

// Close cancels the fetches that run ahead.
func (c *Cursor) Close() {
	closeAll(c.ahead)
	c.ahead = nil
}

func closeAll(list []*moq.Fetched) {
	for _, f := range list {
		if f != nil {
			f.Close()
		}
	}
}

// Open returns a group from a frame on, once it has begun to arrive. The caller closes it.
func Open(ctx context.Context, t *moq.Track, sequence, frame uint64, priority uint8) (*moq.Fetched, error) {
	return await(ctx, t, nil, sequence, frame, priority)
}

// From is [Open] for a group that f already fetches, which it takes over. Readers always fetch whole groups, so that they
// share them.
func From(ctx context.Context, t *moq.Track, f *moq.Fetched, frame uint64, priority uint8) (*moq.Fetched, error) {
	if frame == 0 {
		return f, nil
	}
	defer f.Close()
	return Open(ctx, t, f.Sequence(), frame, priority)
}

// await waits for the first bytes of a group. It takes over f, the fetch that was started for it, if that is not nil. A fetch
// that fails is repeated, unless the group does not exist: a link may have been lost, or the cache may have dropped the group.
func await(ctx context.Context, t *moq.Track, f *moq.Fetched, sequence, frame uint64, priority uint8) (*moq.Fetched, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, moq.ErrTimeout)
	defer cancel()
	for failures := 0; ; failures++ {
		var err error
		if f == nil {
			f, err = t.Fetch(ctx, sequence, frame, priority)
		}
		if err == nil {
			if err = f.Wait(ctx); err == nil {
				err = f.Err()
			}
			if err == nil {
				return f, nil
			}
			f.Close()
			f = nil
		}
		switch {
		case t.Err() != nil: // its fetches end with ErrNotFound, which says nothing about the group
			return nil, moq.ErrClosed
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case errors.Is(err, moq.ErrNotFound):
			return nil, err
		case failures > 0:
			if err := timing.Sleep(ctx, backoff.After(failures, 50*time.Millisecond, time.Second)); err != nil {
				return nil, err
			}
		}
	}
}

// FirstTimestamp returns that of the next frame of f, without moving f. ok is false if there is none.
func FirstTimestamp(f *moq.Fetched) (timestamp uint64, ok bool) {
	r := f.GroupReader
	p, _, ok, _ := r.Next()
	return p.Timestamp, ok
}

// duration converts timestamp units, up to a day.
func duration(units, timescale uint64) time.Duration {
	return time.Duration(min(float64(units)/float64(timescale), 24*3600) * float64(time.Second))
}
