// Package collector measures a relay's broadcasts and viewers, and hands the series to its agent. It measures only for as long
// as an agent keeps asking for them.
package collector

import (
	"context"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/observe"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxSeries is above the viewers and broadcasts that one relay can serve.
	maxSeries = 200_000
	// maxUnasked is how many samples are taken without a request of an agent. It is not a time, so that a pause of the relay
	// does not count.
	maxUnasked = 6
	// agentGap is the longest time between an answer and the next request of an agent that runs.
	agentGap = time.Second
	// lastWait is how long a relay that stops waits for its agent to take the ends of the series.
	lastWait = 2 * time.Second
)

// Collector is an [evidence.Source]. Make it with New.
type Collector struct {
	origin   *moq.Origin
	hop      string
	idPrefix string // of the series of viewers
	outbox   *evidence.Outbox
	running  sync.WaitGroup

	mu         sync.Mutex // guards what follows, and the viewers' gauges
	viewers    map[*Viewer]struct{}
	lastID     uint64
	measuring  *measurement // nil while no agent collects
	closed     bool
	due        bool           // the outbox may have series for the agent
	changed    gate.Gate      // opens when due changes
	unanswered int            // requests that wait
	answered   time.Time      // when the last one ended
	batch      evidence.Batch // the last one; it keeps its series until the agent has received them
	refused    uint64         // by the outbox, as of that batch
}

// measurement is the time in which an agent collects.
type measurement struct {
	broadcasts *observe.Broadcasts
	load       observe.LoadMeter
	stop       context.CancelFunc
	polled     time.Time // when the viewers last were
	sampled    time.Time
	unasked    int // samples since the last request
}

// New returns the collector of a relay. Close it when the relay stops.
func New(origin *moq.Origin) *Collector {
	return &Collector{
		origin: origin, hop: strconv.FormatUint(origin.ID(), 10), idPrefix: observe.NewIDPrefix(),
		outbox: evidence.NewOutbox(maxSeries), viewers: make(map[*Viewer]struct{}),
		batch: evidence.Batch{Number: rand.Uint64N(1 << 52)}, // unlike any that an agent has from the relay's last run
	}
}

// Evidence implements [evidence.Source].
func (c *Collector) Evidence(ctx context.Context, r evidence.BatchRequest) evidence.Batch {
	if mayWait := c.beginRequest(r); mayWait {
		ctx, cancel := context.WithTimeout(ctx, evidence.BatchWait)
		defer cancel()
		_ = c.changed.Wait(ctx, &c.mu, func() bool { return c.due }) // without series, the batch is empty
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.unanswered--
	c.answered = now
	if c.due && len(c.batch.Series) == 0 {
		c.nextBatchLocked(now)
	}
	c.batch.At = now.UnixMilli()
	return c.batch
}

func (c *Collector) beginRequest(r evidence.BatchRequest) (mayWait bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unanswered++
	if r.Received == c.batch.Number {
		c.batch.Series, c.batch.Dropped = nil, 0
	}
	switch {
	case r.Last:
		c.stopLocked()
	case c.measuring != nil:
		c.measuring.unasked = 0
	case !c.closed:
		c.startLocked()
	}
	return !r.Last && len(c.batch.Series) == 0
}

func (c *Collector) nextBatchLocked(now time.Time) {
	series, refused := c.outbox.Take(now), c.outbox.Refused()
	c.batch = evidence.Batch{Number: c.batch.Number + 1, Report: evidence.Report{Series: series}, Dropped: refused - c.refused}
	c.refused = refused
	c.setDueLocked(len(series) == evidence.MaxSeries)
}

func (c *Collector) setDueLocked(due bool) {
	c.due = due
	c.changed.Open()
}

func (c *Collector) startLocked() {
	ctx, stop := context.WithCancel(context.Background())
	now := time.Now()
	m := &measurement{broadcasts: observe.WatchBroadcasts(c.origin, evidence.Relay), stop: stop, polled: now, sampled: now}
	c.measuring = m
	c.running.Go(func() { _ = m.load.Run(ctx) }) // it cannot fail
	c.running.Go(func() {
		for range timing.Ticks(ctx, pollEvery) {
			c.tick(m)
		}
	})
}

func (c *Collector) tick(m *measurement) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.measuring != m {
		return
	}
	now := time.Now()
	c.pollViewersLocked(now, now.Sub(m.polled))
	m.polled = now
	if now.Sub(m.sampled) < evidence.Interval-pollEvery/2 {
		return
	}
	if m.unasked == maxUnasked {
		c.stopLocked()
		return
	}
	m.unasked++
	c.sampleLocked(now, false)
}

// stopLocked ends all series.
func (c *Collector) stopLocked() {
	if c.measuring == nil {
		return
	}
	c.sampleLocked(time.Now(), true)
	c.measuring.stop()
	c.measuring = nil
}

// sampleLocked adds a sample to each series. With last, it ends them.
func (c *Collector) sampleLocked(now time.Time, last bool) {
	m := c.measuring
	m.sampled = now
	load := m.load.Take(now)
	load.Congested = c.sampleViewersLocked(now, last)
	take := m.broadcasts.Take
	if last {
		take = m.broadcasts.Stop
	}
	for _, s := range take(now, load) {
		s.Hop = c.hop
		c.outbox.Add(s)
	}
	c.setDueLocked(true)
}

// Close ends all series. If an agent is collecting, it waits a moment for that to take them, or until ctx ends.
func (c *Collector) Close(ctx context.Context) {
	c.mu.Lock()
	collecting := c.measuring != nil && (c.unanswered > 0 || time.Since(c.answered) < agentGap)
	c.closed = true
	c.stopLocked()
	c.mu.Unlock()
	c.running.Wait()
	if collecting {
		ctx, cancel := context.WithTimeout(ctx, lastWait)
		defer cancel()
		_ = c.changed.Wait(ctx, &c.mu, func() bool { return !c.due }) // the rest is lost with the process
	}
}
