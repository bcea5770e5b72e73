// Package eventfeed publishes the timed events that accounts add through the API.
//
// While a stream has events, a feed keeps a session with its relays. It reads one of the stream's tracks to know the media
// time, and publishes the stream's rows of the store at NAME/.events.hang. Since every feed publishes all rows, it does not
// matter which instance's feed the relays choose. A second track has only the rows that were posted in public, so no feed needs to
// know when a stream is made public.
package eventfeed

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/transport"
)

const (
	// maxFeeds bounds the streams whose events one instance publishes at a time, and maxAccountFeeds those of an account.
	maxFeeds, maxAccountFeeds = 2000, 500
	// cacheSize bounds the memory that all feeds together take for groups, in bytes.
	cacheSize = 64 << 20
	// pollPeriod is how often the store is asked for the events of other instances, while there is a feed.
	pollPeriod = 200 * time.Millisecond
	// storeTimeout bounds one exchange with the store.
	storeTimeout = 5 * time.Second
	// frameTimeout is how long a call waits for a frame. It outlasts a failover and a takeover.
	frameTimeout = 3 * time.Second
)

// The reasons for which Send fails, besides those of package events and of the store.
var (
	ErrNoRelay        = errors.New("the API reaches none of the stream's relays")
	ErrNotLive        = errors.New("the stream is not live")
	ErrNoMedia        = errors.New("the stream has no catalog with video or audio that gives an event its time")
	ErrTooManyStreams = fmt.Errorf("events are being published for %d streams of the account, or %d in all", maxAccountFeeds, maxFeeds)
)

// Config connects a [Publisher] to the rest of the API.
type Config struct {
	Store *store.Store
	// Relays returns the URLs of the relays at which a stream is published, the best first, without the account's scope.
	Relays func(store.Stream) []string
	// Token signs a token that reads a stream's broadcast and publishes its events.
	Token func(store.Stream) (string, error)
	Dial  transport.DialConfig
	// Warn logs a failure for a stream; "" = for all.
	Warn func(stream string, err error)
}

// Publisher has the feeds of one instance of the API.
type Publisher struct {
	cfg     Config
	cache   *moq.Cache
	created chan *feed // to Run, which starts them

	mu       sync.Mutex // guards what follows, and the fields polled, calls and lastCall of the feeds
	feeds    map[string]*feed
	accounts map[string]int // the number of feeds, by scope
}

// New returns a publisher, which works while Run does.
func New(cfg Config) *Publisher {
	return &Publisher{
		cfg: cfg, cache: moq.NewCache(cacheSize), created: make(chan *feed, maxFeeds),
		feeds: make(map[string]*feed), accounts: make(map[string]int),
	}
}

// Send adds an event to a live stream. at is its media time; nil = that of the next frame. placed is called with the event's
// time and run, before it is saved. The event keeps the access of v, which has to be as the store had it during the call.
func (p *Publisher) Send(
	ctx context.Context, v store.Stream, e events.Event, at *time.Duration, placed func(store.TimedEvent) error,
) error {
	e.Public = v.Public
	if _, err := e.Record(0); err != nil { // before anything is dialled
		return err
	}
	f, err := p.join(v)
	if err != nil {
		return err
	}
	defer p.leave(f)
	frame, err := f.clock.next(ctx, frameTimeout)
	if err != nil {
		return err
	}
	defer f.clock.release()
	ctx, cancel := context.WithTimeout(ctx, storeTimeout) // the next run's events wait for this call
	defer cancel()
	timed, size, err := place(e, at, frame)
	if err != nil {
		return err
	}
	timed.Stream = v.ID
	if err := placed(timed); err != nil {
		return err
	}
	if err := p.cfg.Store.TimedEvents().Add(ctx, time.Now(), timed, size); err != nil {
		return err
	}
	f.wake()
	return nil
}

// place gives an event its run and its time, and returns the size of its data.
func place(e events.Event, at *time.Duration, newest frameTime) (_ store.TimedEvent, size int, _ error) {
	var ahead time.Duration
	if at != nil {
		ahead = *at - newest.media
	}
	if ahead > events.MaxLead || ahead < -events.Linger {
		return store.TimedEvent{}, 0, fmt.Errorf("%w: the stream is at %d ms, and an event can be %v before or %v after that",
			events.ErrInvalid, newest.media.Milliseconds(), events.Linger, events.MaxLead)
	}
	e.Run = newest.run
	record, err := e.Record(newest.media + ahead)
	e, _ = record.Event() // its value is now compact
	return store.TimedEvent{Event: e, Time: record.Time, Due: newest.arrived.Add(ahead)}, len(record.Data), err
}

// join returns the feed of a stream, which stays open until leave is called.
func (p *Publisher) join(v store.Stream) (*feed, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.feeds[v.ID]
	if f == nil {
		if len(p.feeds) >= maxFeeds || p.accounts[v.Scope] >= maxAccountFeeds {
			return nil, ErrTooManyStreams
		}
		f = newFeed(p.cfg, p.cache, v)
		p.feeds[v.ID] = f
		p.accounts[v.Scope]++
		p.created <- f // it has room for all feeds
	}
	f.calls++
	return f, nil
}

func (p *Publisher) leave(f *feed) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f.calls--
	f.lastCall = time.Now()
}

// Run runs the feeds until ctx ends.
func (p *Publisher) Run(ctx context.Context) error {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { p.resume(ctx) })
	running := make(map[*feed]context.CancelFunc)
	polls := time.NewTicker(pollPeriod)
	defer polls.Stop()
	for {
		var due <-chan time.Time
		if len(running) > 0 {
			due = polls.C
		}
		select {
		case f := <-p.created:
			feedCtx, stop := context.WithCancel(ctx)
			running[f] = stop
			work.Go(func() { f.run(feedCtx) })
		case <-due:
			p.cache.Advance(time.Now())
			p.poll(ctx, running)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// poll wakes the feeds that have new events, and stops those that have none. A stream that was deleted has none.
func (p *Publisher) poll(ctx context.Context, running map[*feed]context.CancelFunc) {
	asked := time.Now()
	newest, err := p.newest(ctx)
	if err != nil {
		if ctx.Err() == nil {
			p.cfg.Warn("", err)
		}
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for f, stop := range running {
		sequence, has := newest[f.stream.ID]
		switch {
		case sequence > f.polled:
			f.polled = sequence
			f.wake()
		case !has && f.calls == 0 && f.lastCall.Before(asked):
			stop()
			delete(running, f)
			delete(p.feeds, f.stream.ID)
			p.accounts[f.stream.Scope]--
			if p.accounts[f.stream.Scope] == 0 {
				delete(p.accounts, f.stream.Scope)
			}
		}
	}
}

func (p *Publisher) newest(ctx context.Context) (map[string]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return p.cfg.Store.TimedEvents().Newest(ctx, time.Now())
}

// resume opens the feeds of the events that the store had before this instance started. It waits for a store that is down.
func (p *Publisher) resume(ctx context.Context) {
	newest, err := p.newest(ctx)
	for err != nil && timing.Sleep(ctx, time.Second) == nil {
		newest, err = p.newest(ctx)
	}
	for id := range newest {
		if err := p.open(ctx, id); err != nil && ctx.Err() == nil {
			p.cfg.Warn(id, err)
		}
	}
}

func (p *Publisher) open(ctx context.Context, stream string) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	v, err := p.cfg.Store.Stream(ctx, stream)
	if err != nil {
		return err
	}
	f, err := p.join(v)
	if err == nil {
		p.leave(f)
	}
	return err
}
