package eventfeed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
)

const (
	// maxRelays is how many of a stream's relays a feed is connected to.
	maxRelays = 2
	// connectTimeout is how long a feed tries the same relays before it asks for the current ones.
	connectTimeout = 10 * time.Second
	// flushTime is how long the sessions of a run that has ended stay open, so that its last events arrive.
	flushTime = time.Second
	// advancePeriod is how often the writer learns the media time.
	advancePeriod = 100 * time.Millisecond
	// restartStep is how far timestamps must go back to show a new publisher, if its catalog names no run. A new
	// subscription to the same publisher can begin a group earlier.
	restartStep = 5 * time.Second
)

// feed publishes the events of one stream.
type feed struct {
	cfg    Config
	cache  *moq.Cache
	stream store.Stream
	clock  clock

	changed  chan struct{} // the store has new events
	sessions sync.WaitGroup
	previous frameTime // the last frame of a run whose events have yet to be carried over; zero = there is none

	polled   int64     // the highest sequence that Publisher.poll has seen
	calls    int       // of Send, in progress
	lastCall time.Time // when the last of them returned
}

func newFeed(cfg Config, cache *moq.Cache, v store.Stream) *feed {
	f := &feed{cfg: cfg, cache: cache, stream: v, changed: make(chan struct{}, 1)}
	f.clock.explain(ErrNoRelay)
	return f
}

func (f *feed) wake() {
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// run serves one run of the broadcast after the other, until ctx ends.
func (f *feed) run(ctx context.Context) {
	const firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
	defer f.sessions.Wait()
	for failures := 1; ; failures++ {
		began := time.Now()
		err := f.serveRun(ctx)
		if ctx.Err() == nil && !errors.Is(err, errRunEnded) {
			f.cfg.Warn(f.stream.ID, err)
		}
		if time.Since(began) > lastRetry {
			failures = 1
		}
		if timing.Sleep(ctx, backoff.After(failures, firstRetry, lastRetry)) != nil {
			return
		}
	}
}

// serveRun publishes events until the run that is live ends. Each run gets a publisher of its own, because the timestamps of a
// track must not go back.
func (f *feed) serveRun(ctx context.Context) error {
	origin := moq.NewOrigin(session.RandomID(), f.cache)
	connected, disconnect := context.WithCancel(ctx)
	defer func() { time.AfterFunc(flushTime, disconnect) }()
	relays, err := f.connect(connected, origin)
	if err != nil {
		f.clock.explain(ErrNoRelay)
		return err
	}
	f.clock.explain(ErrNotLive)
	source, err := awaitSource(ctx, relays, origin, f.stream.Namespace)
	if err != nil {
		return err
	}
	// The path is announced at once, so that readers have subscribed by the first event.
	b := moq.NewBroadcast(f.cache, nil)
	context.AfterFunc(connected, func() { b.Close(moq.ErrClosed) })
	out, err := newTimelines(b)
	if err != nil {
		return err
	}
	origin.Publish(sidepath.Events.Path(f.stream.Namespace), b)

	known := f.clock.newest()
	f.previous = cmp.Or(f.previous, known)
	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() error {
		ended := f.clock.follow(ctx, source)
		// Calls that have one of the last frames, also at other instances, are given the time to store their events.
		return cmp.Or(f.clock.end(ctx), timing.Sleep(ctx, pollPeriod), ended)
	})
	work.Go(func() error { return f.publish(ctx, out, known) })
	return work.Wait()
}

// connect opens sessions that last until ctx ends, and waits for the first.
func (f *feed) connect(ctx context.Context, origin *moq.Origin) (*client.Relays, error) {
	sign := func(context.Context, string) (string, error) { return f.cfg.Token(f.stream) }
	token, err := sign(ctx, "")
	if err != nil {
		return nil, err
	}
	var urls []string
	for _, relay := range f.cfg.Relays(f.stream) {
		u, err := url.Parse(relay)
		if err != nil {
			return nil, errors.New("the URL of a relay is invalid")
		}
		u = u.JoinPath(f.stream.Scope)
		u.RawQuery = url.Values{"jwt": {token}}.Encode()
		urls = append(urls, u.String())
	}
	relays, err := client.NewRelays(urls[:min(len(urls), maxRelays)], client.Config{
		Dial: f.cfg.Dial, Origin: origin, Upstream: true, Renew: sign, FailUntrusted: true,
		Initial: 250 * time.Millisecond, Max: time.Second, GiveUp: connectTimeout,
	})
	if err != nil {
		return nil, err
	}
	f.sessions.Go(func() { _ = relays.Run(ctx, nil) }) // Await returns its error
	return relays, awaitSession(ctx, relays)
}

func awaitSession(ctx context.Context, relays *client.Relays) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if _, err := relays.Await(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrNoRelay, err)
	}
	return nil
}

// awaitSource waits until a broadcast is live, for as long as there is a session.
func awaitSource(ctx context.Context, relays *client.Relays, origin *moq.Origin, name string) (source, error) {
	for {
		waiting, cancel := context.WithTimeout(ctx, time.Second)
		b, suffix, err := client.Find(waiting, origin, name)
		cancel()
		if err == nil || ctx.Err() != nil {
			return source{Broadcast: b, Suffix: suffix}, err
		}
		if err := awaitSession(ctx, relays); err != nil {
			return source{}, err
		}
	}
}

// publish writes the events of the run that the clock follows. known is the last frame before that run; zero = there
// was none.
func (f *feed) publish(ctx context.Context, out timelines, known frameTime) error {
	first, err := f.clock.after(ctx, known)
	if err != nil {
		return err
	}
	if err := f.carryOver(ctx, first, f.previous); err != nil {
		return err
	}
	f.previous = frameTime{}
	at := position{run: first.run, behind: true}
	advance := time.NewTicker(advancePeriod)
	defer advance.Stop()
	aired := time.NewTicker(airedPeriod)
	defer aired.Stop()
	for err == nil {
		if at.behind {
			err = f.write(ctx, out, &at)
		}
		select {
		case <-f.changed:
			at.behind = true
		case <-advance.C:
			err = cmp.Or(err, f.writeDue(out, &at), out.advance(f.clock.newest().media))
		case <-aired.C:
			f.noteAired(ctx, at.run)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if errors.Is(err, errRunEnded) {
		err = cmp.Or(f.write(context.WithoutCancel(ctx), out, &at), err)
	}
	return cmp.Or(out.endGroups(), err)
}

// airedPeriod is how often the store is told that a run with events is still live.
const airedPeriod = 15 * time.Second

// noteAired lets an instance that has not seen the run tell a takeover from a later show.
func (f *feed) noteAired(ctx context.Context, run string) {
	noting, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if err := f.cfg.Store.TimedEvents().NoteAired(noting, f.stream.ID, run, f.clock.newest().arrived); err != nil && ctx.Err() == nil {
		f.cfg.Warn(f.stream.ID, err)
	}
}

// position is how far the events of a run have been published.
type position struct {
	run      string
	sequence int64
	behind   bool               // the store may have later ones
	held     []store.TimedEvent // have been read, and wait for their frame or for room in the window
}

// epoch returns when the media time was 0, if it has run evenly.
func (t frameTime) epoch() time.Time { return t.arrived.Add(-t.media) }

// carryOver gives a run the events that earlier ones of its show did not reach. It gets none of an earlier show, which had other
// viewers.
func (f *feed) carryOver(ctx context.Context, first, previous frameTime) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if err := f.partRuns(ctx, first, previous); err != nil {
		return err
	}
	since := previous.arrived
	if since.IsZero() {
		since = first.arrived
	}
	return f.cfg.Store.TimedEvents().CarryOver(ctx, first.arrived, f.stream.ID, first.run, first.media, since)
}

// partRuns takes away the events that a run would otherwise mistake for its own, or inherit from another show.
func (f *feed) partRuns(ctx context.Context, first, previous frameTime) error {
	table := f.cfg.Store.TimedEvents()
	known, ended := !previous.arrived.IsZero(), previous.arrived
	if !known { // as after a restart of the API
		aired, err := table.LastAired(ctx, f.stream.ID, first.arrived)
		if err != nil {
			return err
		}
		if !aired.IsZero() {
			ended = aired.Add(airedPeriod)
		}
	}
	switch {
	case first.run != "" && first.run == previous.run:
	case !ended.IsZero() && first.arrived.Sub(ended) > timeline.MaxBreak:
		return table.EndShow(ctx, f.stream.ID, first.run, ended.Add(timeline.MaxBreak/2))
	case first.run != "" || previous.run != "":
	case !known:
		return table.Disown(ctx, f.stream.ID, first.epoch().Add(-timeline.MaxBreak))
	case first.media < previous.media-restartStep:
		// Each instance has its own delay, so the line between the two publishers is drawn halfway.
		return table.Disown(ctx, f.stream.ID, previous.epoch().Add(first.epoch().Sub(previous.epoch())/2))
	}
	return nil
}

// write reads the events after a position, moves it, and publishes those that are due. If the store is down, it stays behind.
func (f *feed) write(ctx context.Context, out timelines, at *position) error {
	reading, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	added, err := f.cfg.Store.TimedEvents().After(reading, f.stream.ID, at.run, at.sequence)
	if err != nil {
		if ctx.Err() == nil {
			f.cfg.Warn(f.stream.ID, err)
		}
		return nil
	}
	for _, e := range added {
		at.held, at.sequence = append(at.held, e), e.Sequence
	}
	at.behind = false
	return f.writeDue(out, at)
}

// writeDue publishes the held events whose frame is near, as far as the window has room.
func (f *feed) writeDue(out timelines, at *position) (err error) {
	now := f.clock.newest().media
	at.held = slices.DeleteFunc(at.held, func(e store.TimedEvent) bool {
		if err != nil || e.Time > now+events.Lead {
			return false
		}
		var record events.Record
		record, err = e.Record(e.Time)
		if err == nil && now-e.Time < e.Duration+2*events.Linger { // an event may be Linger old when it is added
			err = out.write(now, record, e.Public)
		}
		return err == nil
	})
	if errors.Is(err, events.ErrFull) {
		return nil
	}
	return err
}
