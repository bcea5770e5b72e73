package recorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxAge is how far behind a copy still wants groups. The publisher's own limit applies as well.
	maxAge = store.Recent
	// maxGroups is how many groups of a track are copied at a time.
	maxGroups = 256
)

var errTooManyGroups = errors.New("too many groups are open")

// trackCopy copies a track from one subscription. Each group gets a goroutine, since groups overlap and may never end.
type trackCopy struct {
	broadcast *moq.Broadcast
	run       *store.Run
	limit     fetchLimit
	name      string
	format    store.Format // for a track that has none yet
	prove     bool         // the publisher has to show that this is the track that was recorded so far
	heard     func()       // is called for each frame that is stored
	generated bool         // by the archive itself
	returned  bool         // the run was off the air, so the groups since its last copy are not missing

	floor uint64 // no lower group is stored
	track *moq.Track
	w     *store.Writer

	// One goroutine owns these.
	holes    holes
	pending  []uint64 // incomplete groups of an earlier copy
	copying  map[uint64]context.CancelCauseFunc
	overtook map[uint64]frameReader // groups that have arrived while they were being copied, as by a fetch that may yet fail
	fetching int
	work     sync.WaitGroup
	donec    chan groupResult
}

type groupResult struct {
	group   uint64
	fetched bool
	outcome outcome
}

// copy returns nil once the track has ended and all that can be had of it is stored.
func (c *trackCopy) copy(ctx context.Context) error {
	release, err := c.findFloor(ctx)
	defer release()
	if err != nil {
		return err
	}
	// Relayed, so that it gets earlier groups also if a restream has subscribed first.
	opts := moq.SubscribeOptions{MaxAge: maxAge, Start: moq.Start{Kind: moq.StartFresh}, Relayed: true}
	recorded, resumed := c.run.Track(c.name), false
	if recorded != nil && !c.returned {
		var highest uint64
		// The oldest groups come last, so a track that has only just begun may lack them, and asks for all again.
		extent := recorded.Extent()
		if highest, resumed = recorded.Highest(); resumed && extent.Last-extent.First >= Patience.Milliseconds() {
			opts.Start = moq.Start{Kind: moq.StartAt, Group: highest}
		}
	}
	if c.floor > opts.Start.Group {
		opts.Start = moq.Start{Kind: moq.StartAt, Group: c.floor}
	}
	wakec := make(chan struct{}, 1)
	sub, err := c.broadcast.Subscribe(moq.TrackKey{Name: c.name}, opts, func() { signal(wakec) })
	if err != nil {
		return err
	}
	defer sub.Close()
	release()
	c.track = sub.Track()
	info, err := c.track.Info(ctx)
	if err != nil {
		return err
	}
	opts.Priority = info.Priority
	sub.Update(opts)
	if resumed && c.prove {
		proving, cancel := context.WithTimeout(ctx, proofTimeout)
		same := stillHas(proving, c.broadcast, recorded)
		if cancel(); !same {
			return cmp.Or(ctx.Err(), c.track.Err(), errRenumbered)
		}
	}
	if c.w, err = c.run.Record(c.name, info); errors.Is(err, store.ErrOtherTrack) {
		return fmt.Errorf("%w: %w", errRenumbered, err)
	} else if err != nil {
		return err
	}
	defer func() { _ = c.w.Close() }() // the store logs its errors
	if len(c.w.Formats()) == 0 && (c.format.Hang != nil || c.format.MSF != nil) {
		c.w.Describe(c.format, true)
	}
	if resumed {
		c.recall(ctx)
	}
	c.recallPending(ctx)
	return c.loop(ctx, sub, wakec)
}

// recall finds the groups that earlier copies have missed in their last minutes.
func (c *trackCopy) recall(ctx context.Context) {
	since := c.w.Extent().Last - store.Recent.Milliseconds()
	groups, _ := c.w.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { return e.Last >= since }}) // the store logs its errors
	for _, g := range groups {
		if g.Date >= since && g.Number >= c.floor {
			c.holes.saw(time.Now(), g.Number)
		}
	}
	c.holes.forget(c.w.Gaps())
}

// recallPending finds the groups that earlier copies have left incomplete.
func (c *trackCopy) recallPending(ctx context.Context) {
	for _, group := range c.w.Pending() {
		if group >= c.floor {
			c.pending = append(c.pending, group)
		} else if _, _, err := c.w.Resume(ctx, group); err != nil || c.w.Finish(group, false) != nil { // recording was switched off in it
			c.w.Abandon(group)
		}
	}
}

func (c *trackCopy) loop(ctx context.Context, sub *moq.Subscription, wakec <-chan struct{}) error {
	c.copying, c.donec = make(map[uint64]context.CancelCauseFunc), make(chan groupResult, maxGroups)
	c.overtook = make(map[uint64]frameReader)
	ctx, cancel := context.WithCancel(ctx)
	defer c.noteLost(true)
	defer c.work.Wait()
	defer cancel()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for began, blocked := time.Now(), false; ; {
		c.takeNew(ctx, sub)
		if first, stated, ok := sub.First(); ok && stated {
			c.holes.expectFrom(time.Now(), max(first, c.floor))
		}
		end, _, complete, err := sub.End()
		if err != nil {
			return err
		}
		if complete {
			c.holes.saw(time.Now(), end) // as if the group after the last had come
		}
		c.heal(ctx, complete, complete || time.Since(began) >= reorderWait)
		if complete && len(c.copying) == 0 {
			return nil
		}
		select {
		case <-wakec:
		case result := <-c.donec:
			c.settle(ctx, result)
			blocked = false
		case <-tick.C:
			c.noteLost(false)
			_ = c.w.Advance() // the store logs its errors
			if blocked {      // by groups that never end
				c.copying[slices.Min(slices.Collect(maps.Keys(c.copying)))](errTooManyGroups)
			}
			blocked = len(c.copying) == maxGroups
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// takeNew starts to copy the groups and datagrams that the subscription has brought.
func (c *trackCopy) takeNew(ctx context.Context, sub *moq.Subscription) {
	for len(c.copying) < maxGroups {
		if r, ok := sub.Next(); ok {
			c.take(ctx, r.Sequence(), &r)
		} else if d, ok := sub.NextDatagram(); ok {
			c.take(ctx, d.Sequence, &datagram{frame: moq.Frame{Timestamp: d.Timestamp, Payload: d.Payload}})
		} else {
			return
		}
	}
}

func (c *trackCopy) take(ctx context.Context, group uint64, live frameReader) {
	if group >= c.floor {
		c.holes.saw(time.Now(), group)
		c.start(ctx, group, live)
	}
}

// heal fetches the groups that are due. With all, every missing one is; with pending, so are those of an earlier copy.
func (c *trackCopy) heal(ctx context.Context, all, pending bool) {
	for c.fetching < maxBroadcastFetches && len(c.copying) < maxGroups {
		if pending && len(c.pending) > 0 {
			c.start(ctx, c.pending[0], nil)
			c.pending = c.pending[1:]
		} else if group, ok := c.holes.take(time.Now(), all); ok {
			c.start(ctx, group, nil)
		} else {
			return
		}
	}
}

// start copies a group from live, or fetches it if that is nil, unless it is being copied already.
func (c *trackCopy) start(ctx context.Context, group uint64, live frameReader) {
	if c.copying[group] != nil {
		if live != nil {
			c.overtook[group] = live
		}
		return
	}
	ctx, cancel := context.WithCancelCause(ctx)
	if c.copying[group] = cancel; live == nil {
		c.fetching++
	}
	c.work.Go(func() {
		defer cancel(nil)
		g := groupCopy{track: c.track, w: c.w, limit: c.limit, group: group, heard: c.heard}
		c.donec <- groupResult{group, live == nil, g.copy(ctx, live)}
	})
}

func (c *trackCopy) settle(ctx context.Context, result groupResult) {
	if delete(c.copying, result.group); result.fetched {
		c.fetching--
	}
	live := c.overtook[result.group]
	delete(c.overtook, result.group)
	switch {
	case live != nil && result.outcome != whole:
		c.start(ctx, result.group, live)
	case result.outcome == absent:
		c.holes.lacks(time.Now(), result.group)
	case result.outcome == whole && result.fetched:
		c.holes.found()
	}
}

// noteLost stores the gaps that are final, or with all set, all that the publisher has refused.
func (c *trackCopy) noteLost(all bool) {
	for _, g := range c.holes.lost(time.Now(), all) {
		c.w.Lose(g)
	}
}
