package recorder

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// lastEventsTime is how long after a broadcast's end the API may still publish the events of its last frames.
const lastEventsTime = 500 * time.Millisecond

// apiEvents stores the events that the control API publishes beside a broadcast, as one more track of its run. The
// API's publishers replace each other, so the track has groups of its own. As in any event timeline, the first object
// of a group has all records that still apply, and the others have what is new.
type apiEvents struct {
	target *store.Run
	run    string           // that the publisher's catalog names; "" = none
	opened func() time.Time // see recording.opened
	warn   func(error)

	w       *store.Writer // nil = the run has no such track yet
	reader  events.Reader
	window  events.Window
	written time.Duration // the timestamp of the newest object
	unsaved bool          // the window has records that no group has
	group   *eventGroup   // nil = none is open
}

// eventGroup is a group that takes further objects.
type eventGroup struct {
	number uint64
	began  time.Duration // the timestamp of its first object
}

// startAPIEvents records the events of the control API until ctx ends.
func (r *recording) startAPIEvents(ctx context.Context) {
	a := &apiEvents{
		target: r.target, run: catalog.Run(r.catalogs), opened: r.opened,
		reader: events.Reader{EventType: events.EventType}, window: events.Window{EventType: events.EventType},
		warn: func(err error) { r.warn("events not recorded", events.APITrack, err) },
	}
	if t := r.target.Track(events.APITrack); t != nil {
		t.Reopen(ctx)
	}
	objects := make(chan feed.EventObject)
	r.work.Go(func() {
		feed.APIEvents(ctx, r.cfg.Origin, r.name, func(o feed.EventObject) {
			select {
			case objects <- o:
			case <-ctx.Done():
			}
		})
	})
	r.work.Go(func() { a.record(ctx, objects) })
}

// awaitLastEvents keeps a recording open for the events of its last frames, if the API is publishing any.
func (r *recording) awaitLastEvents(ctx context.Context) {
	if feed.HasAPIEvents(r.cfg.Origin, r.name) {
		_ = timing.Sleep(ctx, lastEventsTime) // the recording is complete either way
	}
}

func (a *apiEvents) record(ctx context.Context, objects <-chan feed.EventObject) {
	// After an error, events may be stored twice. Readers drop the repeats.
	if err := a.recall(ctx); err != nil && ctx.Err() == nil {
		a.warn(err)
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case o := <-objects:
			if !a.leftOut(ctx, o.Written) {
				a.take(ctx, o)
			}
		case <-tick.C:
			if a.unsaved {
				a.save(ctx)
			}
			a.endGroup()
			if a.w != nil {
				_ = a.w.Advance() // the store logs its errors
			}
		case <-ctx.Done():
			a.endGroup()
			if a.w != nil {
				_ = a.w.Close() // as above
			}
			return
		}
	}
}

// recall reads the last groups that an earlier recording has stored, because the API may still have their events.
func (a *apiEvents) recall(ctx context.Context) error {
	t := a.target.Track(events.APITrack)
	if t == nil {
		return nil
	}
	if err := a.endPending(ctx, t); err != nil {
		return err
	}
	since := t.Extent().Last - store.Recent.Milliseconds()
	groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { return e.Last >= since }})
	if err != nil {
		return err
	}
	for _, g := range slices.DeleteFunc(groups, func(g store.Group) bool { return g.Date < since }) {
		for f, err := range t.Stored(ctx, g.Number) {
			if err != nil {
				return err
			}
			a.written = t.Time(f.Timestamp)
			a.add(f.Payload)
		}
	}
	return nil
}

// endPending ends the group that was open at a crash, for whose end readers would wait.
func (a *apiEvents) endPending(ctx context.Context, t *store.Track) error {
	for _, group := range t.Pending() {
		if err := a.open(); err != nil {
			return err
		}
		if _, _, err := a.w.Resume(ctx, group); err != nil {
			return err
		}
		endOwnGroup(a.w, group)
	}
	return nil
}

// leftOut reports whether an object is from before recording was switched on. It waits for media to tell its age by.
func (a *apiEvents) leftOut(ctx context.Context, written time.Duration) bool {
	resumed := a.target.Provenance().Resumed
	for resumed != 0 {
		for _, t := range a.target.Tracks() {
			if e := t.Extent(); t.Format().Kind != "" && e.Groups > 0 && e.Last >= resumed {
				age, recorded := t.Time(e.MaxTime)-written, time.Duration(e.Last-resumed)*time.Millisecond
				return age > recorded+events.RepeatInterval
			}
		}
		if timing.Sleep(ctx, minRetry) != nil {
			return true
		}
	}
	return false
}

// take stores an object that has new records. Now and then it stores a repeat, so that long events outlive retention.
func (a *apiEvents) take(ctx context.Context, o feed.EventObject) {
	before := a.written
	// Timestamps go back only if those of the media do.
	if o.Written > before || before-o.Written > events.TrackInfo.MaxAge {
		a.written = o.Written
	}
	a.window.Expire(a.written)
	switch added := a.add(o.Payload); {
	case len(added) > 0:
		if !a.extendGroup(added) {
			a.save(ctx)
		}
	case a.written-before >= events.Linger && len(a.window.Records()) > 0:
		a.save(ctx)
	default:
		a.written = before
	}
}

// extendGroup stores records in the open group if that is young enough, and reports whether it has.
func (a *apiEvents) extendGroup(records []events.Record) bool {
	if a.group == nil || a.written < a.group.began || a.written-a.group.began >= events.GroupTime {
		return false
	}
	return a.w.Append(a.group.number, a.frame(records)) == nil // the store logs its errors
}

func (a *apiEvents) frame(records []events.Record) moq.Frame {
	return moq.Frame{Timestamp: uint64(a.written.Microseconds()), Payload: events.Encode(records...)}
}

func (a *apiEvents) endGroup() {
	if a.group != nil {
		endOwnGroup(a.w, a.group.number)
		a.group = nil
	}
}

// add puts the new records of an object into the window, and returns them.
func (a *apiEvents) add(object []byte) (added []events.Record) {
	records, skipped, err := events.Parse(object)
	if err != nil {
		a.warn(err)
	} else if skipped > 0 {
		a.warn(fmt.Errorf("%d records are malformed or too large", skipped))
	}
	onlyPublic := !a.opened().IsZero()
	for _, record := range records {
		if e, _ := record.Event(); onlyPublic && !e.Public || !feed.OfRun(record, a.run) || !a.reader.Fresh(record) {
			continue
		}
		// With its own time, a record that arrives late does not expire before it is stored.
		if _, err := a.window.Add(min(a.written, record.Time), record); err != nil {
			a.warn(err)
			continue
		}
		added = append(added, record)
	}
	return added
}

// save begins a group with the window. If that fails, it is due again.
func (a *apiEvents) save(ctx context.Context) {
	a.endGroup()
	var number uint64
	err := a.open()
	if err == nil {
		number, err = beginOwnGroup(ctx, a.w, a.frame(a.window.Records()))
	}
	if err == nil {
		a.group = &eventGroup{number, a.written}
	}
	a.unsaved = err != nil
	if a.unsaved && ctx.Err() == nil && !a.target.Deleted() {
		a.warn(err)
	}
}

func (a *apiEvents) open() error {
	if a.w != nil {
		return nil
	}
	w, err := a.target.Record(events.APITrack, events.TrackInfo)
	if err != nil {
		return err
	}
	w.Describe(catalog.APIEvents(), false)
	a.w = w
	return nil
}
