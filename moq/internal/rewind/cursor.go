// Package rewind reads a track of a replay from far back.
//
// A track has one feed, which all its subscribers share, and which keeps only the last seconds. So a reader from far back
// fetches group after group by number ([Cursor]), and uses the feed only to learn how far the track has come ([Feed]). When it
// has caught up, its fetches find the feed's groups in the cache, so there is no moment of changing over. At a number
// without a group, it asks the source for a [replay.Listing].
package rewind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// A cursor fetches aheadTime of media ahead, as at least minAhead and at most maxAhead groups. Audio may have a group for
	// each frame, and then needs many in flight.
	aheadTime          = 4 * time.Second
	minAhead, maxAhead = 2, 32
	// listingAge is how long a listing is relied on. A recording can gain a group that has come late.
	listingAge = aheadTime
	// maxUnlisted is how many groups in a row a source without listings can lack before the cursor fails.
	maxUnlisted = 1024
	// timeout is how long a group may fail to start, retries included. A lost link is replaced within that time.
	timeout = 10 * time.Second
)

// Cursor returns the groups of a track in order, and skips those that do not exist. Only one goroutine can use it at a time.
type Cursor struct {
	t        *moq.Track
	priority uint8
	backward bool
	top      uint64 // if backward: the group at position 0

	next   uint64 // position: the number of a group or, if backward, how far it is below top
	ahead  []step // from next on
	window int    // how many groups to have in ahead

	listing  replay.Listing // the latest; nil = none
	listedAt time.Time
	listedTo uint64 // the position up to which the track had come by then
	sparse   bool   // the listing has unused numbers, so no group is fetched without one
	unlisted int    // groups in a row that did not exist, of a source without listings

	missed           bool // see Missed
	missFrom, missTo uint64

	stamp   uint64 // first timestamp of the last group
	stamped bool
}

// step is a group that is being fetched, or a hole. It begins after the step before it.
type step struct {
	last     uint64 // position
	presence replay.Presence
	listed   bool         // a listing has given the presence; otherwise the group is only expected
	fetch    *moq.Fetched // nil for a hole, and if the fetch has to be started again
}

// errUnlisted ends a cursor that cannot tell where its track goes on.
var errUnlisted = fmt.Errorf("the replay lacks more than %d groups in a row, and its source does not list the others", maxUnlisted)

// Forward returns a cursor at a group. The caller holds the track, and closes the cursor.
func Forward(t *moq.Track, from uint64, priority uint8) *Cursor {
	return &Cursor{t: t, priority: priority, next: from, window: 1}
}

// Backward returns a cursor that goes to ever lower numbers.
func Backward(t *moq.Track, from uint64, priority uint8) *Cursor {
	return &Cursor{t: t, priority: priority, backward: true, top: min(from, replay.LastGroup), window: 1}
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
	end := c.convert(min(last, replay.LastGroup))
	for c.missed = false; c.next <= end; {
		if c.plan(ctx, end); len(c.ahead) == 0 {
			if err := c.list(ctx, end); err != nil {
				return nil, err
			}
			continue
		}
		s := c.ahead[0]
		if s.presence != replay.Recorded {
			c.pass(min(s.last, end), s.presence)
			continue
		}
		c.ahead[0].fetch = nil
		f, err := await(ctx, c.t, s.fetch, c.Position(), 0, c.priority)
		switch {
		case err == nil:
			c.pass(c.next, replay.Recorded)
			c.adapt(ctx, f)
			return f, nil
		case !errors.Is(err, moq.ErrNotFound):
			return nil, err
		case s.listed: // the recording has lost it meanwhile
			c.pass(c.next, replay.Missing)
		default:
			if err := c.explain(ctx, end); err != nil {
				return nil, err
			}
		}
	}
	return nil, nil
}

// Missed returns the range of the groups that the last call of Next has skipped, unless there were only unused numbers.
func (c *Cursor) Missed() (first, last uint64, ok bool) {
	from, to := c.convert(c.missFrom), c.convert(c.missTo)
	return min(from, to), max(from, to), c.missed
}

// plan fills the window. In a sparse track it stops where the listing does.
func (c *Cursor) plan(ctx context.Context, end uint64) {
	position, groups := c.next, 0
	for _, s := range c.ahead {
		if position = s.last + 1; s.presence == replay.Recorded {
			groups++
		}
	}
	for groups < c.window && position <= end {
		s := c.stepAt(position)
		if !s.listed && c.sparse {
			return
		}
		if s.presence == replay.Recorded {
			s.fetch = c.start(ctx, position)
			groups++
		}
		c.ahead, position = append(c.ahead, s), s.last+1
	}
}

// stepAt returns the step that begins at a position, without starting its fetch.
func (c *Cursor) stepAt(position uint64) step {
	if unused, ok := c.t.UnusedAt(position); ok && !c.t.IsReplay() && !c.backward {
		return step{last: unused.Last, presence: replay.Unused, listed: true}
	}
	stretch, ok := c.listing.Find(c.convert(position))
	switch {
	case !ok || position > c.listedTo || time.Since(c.listedAt) > listingAge:
		return step{last: position}
	case stretch.Presence == replay.Recorded:
		return step{last: position, listed: true}
	case c.backward:
		stretch.Last = stretch.First
	}
	return step{last: min(c.convert(stretch.Last), c.listedTo), presence: stretch.Presence, listed: true}
}

// list gets the listing around the cursor.
func (c *Cursor) list(ctx context.Context, end uint64) error {
	l, err := list(ctx, c.t, c.Position(), c.priority)
	if err != nil {
		return err
	}
	c.listing, c.listedAt, c.listedTo = l, time.Now(), end
	c.sparse = slices.ContainsFunc(l, func(s replay.Stretch) bool { return s.Presence == replay.Unused })
	return nil
}

// explain finds out how to go on when the group at the cursor was expected, and does not exist.
func (c *Cursor) explain(ctx context.Context, end uint64) error {
	if !c.stepAt(c.next).listed && c.unlisted == 0 {
		if err := c.list(ctx, end); err != nil {
			return err
		}
	}
	switch s := c.stepAt(c.next); {
	case s.presence != replay.Recorded:
		c.pass(min(s.last, end), s.presence)
	case s.listed: // it has just been recorded
		c.ahead[0] = s
	case c.unlisted == maxUnlisted:
		return errUnlisted
	default:
		c.unlisted++
		c.window = max(c.window, min(1+c.unlisted, maxAhead))
		c.pass(c.next, replay.Missing)
	}
	return nil
}

// pass moves the cursor beyond a position, and cancels the fetches up to there.
func (c *Cursor) pass(last uint64, presence replay.Presence) {
	if presence == replay.Missing {
		if !c.missed {
			c.missed, c.missFrom = true, c.next
		}
		c.missTo = last
	}
	c.next = last + 1
	for len(c.ahead) > 0 && c.ahead[0].last <= last {
		if f := c.ahead[0].fetch; f != nil {
			f.Close()
		}
		c.ahead = c.ahead[1:]
	}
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
	c.window, c.unlisted = min(2*c.window, wanted), 0
}

// Close cancels the fetches that run ahead.
func (c *Cursor) Close() {
	for _, s := range c.ahead {
		if s.fetch != nil {
			s.fetch.Close()
		}
	}
	c.ahead = nil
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
