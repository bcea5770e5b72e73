// Package push restreams broadcasts to RTMP servers.
//
// Each destination has a goroutine, a connection and cursors of its own in the shared cache. One that is slow loses groups,
// and one that is dead is dialled again; neither affects another.
package push

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// minRetry and maxRetry bound the wait before a destination is dialled again.
const minRetry, maxRetry = 500 * time.Millisecond, 15 * time.Second

// Pusher keeps a list of destinations supplied.
type Pusher struct {
	// Meter is called for each connection, which then reports the bytes of its media and its end. Set it before Run.
	Meter Meter

	origin   *moq.Origin
	connect  connector
	log      *slog.Logger
	changedc chan struct{}

	mu      sync.Mutex // guards targets
	targets []*target
}

// Meter begins to meter a connection that restreams a broadcast.
type Meter func(broadcast string) (sent func(bytes int), end func())

func unmetered(string) (func(int), func()) { return func(int) {}, func() {} }

// target is a destination with its state.
type target struct {
	conf.Destination
	stop context.CancelFunc // nil = not started; only Run uses it

	sending         atomic.Bool
	bytes, failures atomic.Uint64
}

// New returns a pusher without destinations. trust is for RTMPS.
func New(origin *moq.Origin, trust *tls.Config, log *slog.Logger) *Pusher {
	return &Pusher{Meter: unmetered, origin: origin, connect: overTCP(trust), log: log, changedc: make(chan struct{}, 1)}
}

// Set replaces the destinations. Those that stay keep their connections.
func (p *Pusher) Set(destinations []conf.Destination) {
	p.mu.Lock()
	defer p.mu.Unlock()
	targets := make([]*target, len(destinations))
	for i, d := range destinations {
		targets[i] = &target{Destination: d}
		if old := slices.IndexFunc(p.targets, func(t *target) bool { return t.Destination == d }); old >= 0 {
			targets[i] = p.targets[old]
		}
	}
	p.targets = targets
	select {
	case p.changedc <- struct{}{}:
	default:
	}
}

func (p *Pusher) list() []*target {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.targets
}

// Status is the state of a destination.
type Status struct {
	Broadcast, Host string
	Sending         bool
	Bytes, Failures uint64
}

// Status returns the state of each destination, in the order of the list.
func (p *Pusher) Status() (all []Status) {
	for _, t := range p.list() {
		all = append(all, Status{t.Broadcast, t.Host, t.sending.Load(), t.bytes.Load(), t.failures.Load()})
	}
	return all
}

// Run restreams until ctx ends.
func (p *Pusher) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for running := []*target(nil); ; {
		wanted := p.list()
		for _, t := range running {
			if !slices.Contains(wanted, t) {
				t.stop()
			}
		}
		for _, t := range wanted {
			if t.stop == nil {
				supplying, stop := context.WithCancel(ctx)
				t.stop = stop
				work.Go(func() { p.supply(supplying, t) })
			}
		}
		select {
		case <-p.changedc:
			running = wanted
		case <-ctx.Done():
			return
		}
	}
}

// supply sends a broadcast to a destination whenever it is on the air, until ctx ends.
func (p *Pusher) supply(ctx context.Context, t *target) {
	log := p.log.With("broadcast", t.Broadcast, "peer", t.Host)
	repeats := throttle.Lines{Every: time.Minute}
	out := &output{target: t, connect: p.connect, meter: p.Meter, log: log, warnings: throttle.Lines{Every: time.Minute}}
	out.onStop = func(f func()) func() bool { return context.AfterFunc(ctx, f) }
	out.muxer.warn = func(message string) { out.warn(message) }
	defer out.hangUp()
	for failures := 0; ; {
		source, err := p.find(ctx, out)
		if err != nil {
			return
		}
		began := time.Now()
		err = (&stream{output: out, source: source}).run(ctx, p.origin)
		was := t.sending.Swap(false)
		if was {
			out.lost = time.Now()
		}
		if time.Since(began) > maxRetry {
			failures = 0
		}
		failures++
		wait := backoff.Jitter(backoff.After(failures, minRetry, maxRetry))
		if ctx.Err() != nil || errors.Is(err, errEnded) {
			if wait = minRetry; was && out.conn != nil { // a successor may be on the air already
				wait = 0
			}
		} else {
			t.failures.Add(1)
			if _, ok := repeats.Allow(time.Now(), "", logging.Steady(err.Error())); ok || was {
				log.Warn("restream failed; will retry", "err", err, "wait", wait)
			}
		}
		if out.conn != nil {
			wait = min(wait, minRetry)
		}
		if ctx.Err() != nil || timing.Sleep(ctx, wait) != nil {
			return
		}
	}
}

// find waits for the broadcast of an output, and hangs up if that has lacked a source for too long.
func (p *Pusher) find(ctx context.Context, out *output) (s feed.Source, err error) {
	if out.conn != nil {
		waiting, cancel := context.WithDeadline(ctx, out.deadline())
		defer cancel()
		if s.Broadcast, s.Suffix, err = client.Find(waiting, p.origin, out.Broadcast); waiting.Err() == nil {
			return s, err
		}
		out.hangUp()
	}
	s.Broadcast, s.Suffix, err = client.Find(ctx, p.origin, out.Broadcast)
	return s, err
}
