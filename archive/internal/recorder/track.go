package recorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxAge is how far behind a copy still wants groups. The publisher's own limit applies as well.
	maxAge = store.Recent
	// maxGroups is how many groups of a track are copied at a time.
	maxGroups = 256
	// reorderWait is how long a group may take to follow those that have overtaken it, before it is fetched.
	reorderWait = 2 * time.Second
	// resendWait is how long a group that has broken off, and cannot be fetched, stays open in case it is sent again.
	resendWait = time.Second
	// resentTime is longer than a group takes to be overtaken and fetched, and than an open segment of HLS usually is.
	resentTime = 5 * time.Second
	// healPriority puts fetches behind the live groups of every track.
	healPriority = 0
	// A group is fetched this often, for this long each time, and with this wait in between.
	fetchAttempts, fetchTimeout, fetchWait = 3, time.Minute, 2 * time.Second
)

// trackCopy copies a track from one subscription.
type trackCopy struct {
	broadcast  *moq.Broadcast
	run        *store.Run
	limit      fetchLimit
	name       string
	sourceName string           // of the track in broadcast; "" = name
	format     store.Format     // for a track that has none yet
	prove      bool             // the publisher has to show that this is the track that was recorded so far
	heard      func()           // is called for each frame that is stored
	storing    func() bool      // reports whether the recording has stored a frame of any track
	opened     func() time.Time // see recording.opened; only event timelines need it
	generated  bool             // by the archive itself
	returned   bool             // the run was off the air, so the groups since its last copy are not missing
	twinned    bool             // the archive has twins, so it may have begun long after the broadcast

	floor  uint64 // no lower group is stored
	frames *ordered.Reader
	w      *store.Writer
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
			opts.Start = moq.Start{Kind: moq.StartAt, Group: resumeAt(ctx, recorded, highest)}
		}
	}
	if c.floor > opts.Start.Group {
		opts.Start = moq.Start{Kind: moq.StartAt, Group: c.floor}
	}
	reading := c.options()
	reading.FetchEarlier = c.twinned && opts.Start.Kind == moq.StartFresh
	c.frames, err = ordered.Subscribe(c.broadcast, moq.TrackKey{Name: cmp.Or(c.sourceName, c.name)}, opts, reading)
	if err != nil {
		return err
	}
	defer c.frames.Close()
	release()
	track := c.frames.Track()
	info, err := track.Info(ctx)
	if err != nil {
		return err
	}
	c.frames.SetPriority(info.Priority)
	if resumed && c.prove {
		proving, cancel := context.WithTimeout(ctx, proofTimeout)
		same := stillHas(proving, c.broadcast, recorded)
		if cancel(); !same {
			return cmp.Or(ctx.Err(), track.Err(), errRenumbered)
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
	return c.loop(ctx)
}

// resumeAt returns the group from which a recorded track is requested again. A sparse one cannot be asked for a group whose number
// is not known, so its last seconds are sent again, with any that an earlier copy was still waiting for.
func resumeAt(ctx context.Context, recorded *store.Track, highest uint64) uint64 {
	if recorded.Sparse() {
		for _, g := range groupsSince(ctx, recorded, resentTime) {
			highest = min(highest, g.Number)
		}
	}
	return highest
}

// groupsSince returns those that have begun in the last part of a recorded track.
func groupsSince(ctx context.Context, t *store.Track, part time.Duration) []store.Group {
	since := t.Extent().Last - part.Milliseconds()
	groups, _ := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { return e.Last >= since }}) // the store logs its errors
	return slices.DeleteFunc(groups, func(g store.Group) bool { return g.Date < since })
}

// recall finds the groups that earlier copies have missed in their last minutes.
func (c *trackCopy) recall(ctx context.Context) {
	for _, g := range groupsSince(ctx, c.w.Track, store.Recent) {
		if g.Number >= c.floor {
			c.frames.Have(g.Number)
		}
	}
	if highest, ok := c.w.Highest(); ok && c.w.Sparse() { // the publisher may not declare the holes among them again
		c.frames.Forget(0, highest)
	}
	for _, gap := range c.w.Gaps() {
		c.frames.Forget(gap.From, gap.To)
	}
}

// recallPending finds the groups that earlier copies have left incomplete.
func (c *trackCopy) recallPending(ctx context.Context) {
	for _, group := range c.w.Pending() {
		if group >= c.floor {
			c.frames.Unfinished(group)
		} else if _, _, err := c.w.Resume(ctx, group); err != nil || c.w.Finish(group, false) != nil { // recording was switched off in it
			c.w.Abandon(group)
		}
	}
}

// options are those of the reader. Groups overlap and may never end, so it takes them side by side. One that cannot be
// fetched may still come late, and is lost only after [Patience].
func (c *trackCopy) options() ordered.Options {
	policy := ordered.Policy{
		Deadline: Patience, Grace: resendWait, Unordered: true, MaxOpen: maxGroups, Repeats: true,
		Fetches: maxBroadcastFetches, FetchAfter: reorderWait, Retries: fetchAttempts - 1, RetryAfter: fetchWait,
	}
	return ordered.Options{
		Policy: policy, Floor: c.floor, Datagrams: true,
		FetchPriority: healPriority, FetchTimeout: fetchTimeout, Admit: c.limit.acquire,
	}
}

// loop stores what the reader brings.
func (c *trackCopy) loop(ctx context.Context) error {
	var syncing sync.WaitGroup
	defer syncing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	syncing.Go(func() {
		for range timing.Ticks(ctx, time.Second) {
			_ = c.w.Advance() // the store logs its errors
		}
	})
	groups := groupStore{w: c.w, heard: c.heard, open: make(map[uint64]int)}
	defer groups.leave()
	filter, timeline := eventFilter{run: c.run, opened: c.opened}, catalog.IsEventTimeline(c.format)
	declares := sync.OnceFunc(c.w.NoteDeclaration)
	for {
		item, err := c.frames.Next(ctx)
		if c.frames.Track().HasUnused() {
			declares()
		}
		if timeline && err == nil && len(item.Payload) > 0 {
			item.Payload = filter.apply(ctx, item.Payload, c.w.Time(item.Timestamp))
		}
		if _, open := groups.open[item.Group]; err == nil && item.Kind != ordered.IsGap && !open {
			err = context.Cause(ctx) // a copy that is stopped still stores what has arrived of its open groups
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			for _, gap := range c.frames.Refused() {
				groups.lose(ctx, gap)
			}
			return err
		case item.Kind == ordered.IsGap:
			groups.lose(ctx, item.Gap)
		case !groups.add(ctx, item):
			c.frames.Skip(item.Group)
		}
	}
}
