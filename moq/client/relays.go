package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// MaxRelays is how many relays one client can take.
const MaxRelays = 16

// spareCost is what a publisher adds to its price at each relay but the first. It is above the routes of a mesh, the spare
// links of a fleet included, so that relays which have one share the first relay's copy and spare the publisher's uplink.
const spareCost = 1 << 22

// Relays keeps a client connected while any of its relays lives. All sessions share [Config.Origin].
//
// A publisher is connected to all of them under one hop id, so its broadcast has a route through each; a relay gets
// media only while somebody pulls it there. A subscriber ([lite.RoleSubscriber]) is connected to one at a time, the
// first that answers. It moves when that one ends the session, asks it to leave, stops answering, or lacks a broadcast
// of [Config.Expect]. It probes the relay only while frames are overdue, which it learns from
// [Config.Counters]: do not share those with other clients.
type Relays struct {
	urls []string
	cfg  Config

	mu      sync.Mutex // guards what follows
	newest  []*Client  // for each URL; nil before its first session
	failure error      // why Run has ended
	changed gate.Gate  // opens with each new session, and when Run ends
}

// NewRelays takes the URLs of 1 to [MaxRelays] relays, the best first.
func NewRelays(urls []string, cfg Config) (*Relays, error) {
	var distinct []string
	for _, u := range urls {
		if !slices.Contains(distinct, u) {
			distinct = append(distinct, u)
		}
		if len(distinct) > MaxRelays {
			return nil, fmt.Errorf("more than %d relays", MaxRelays)
		}
	}
	if len(distinct) == 0 {
		return nil, errors.New("no relay")
	}
	if len(distinct) > 1 && cfg.Once {
		return nil, errors.New("several relays for a single attempt")
	}
	if len(distinct) > 1 { // the next relay to fail may be the last one
		cfg.Initial, cfg.Max = cmp.Or(cfg.Initial, 250*time.Millisecond), cmp.Or(cfg.Max, 2*time.Second)
	}
	return &Relays{urls: distinct, cfg: cfg.withDefaults().withTokens(distinct[0]), newest: make([]*Client, len(distinct))}, nil
}

// Run is like [Run]. A relay that refuses us is asked again now and then, since it may not have heard of a new
// key yet; Run returns an error when all refuse us at the same time. up is called for each new session, one call at a
// time; it can be nil.
func (r *Relays) Run(ctx context.Context, up func(*Client)) (err error) {
	r.setFailure(nil)
	defer func() { r.setFailure(err) }()
	var ticking sync.WaitGroup
	defer ticking.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	tick := r.cfg.Origin.Cache().SetTime
	tick(time.Now())
	if r.cfg.ExpireCache {
		tick = r.cfg.Origin.Cache().Advance
	}
	ticking.Go(func() {
		for now := range timing.Ticks(ctx, time.Second) {
			tick(now)
		}
	})
	var calling sync.Mutex
	connected := func(i int, c *Client) {
		r.mu.Lock()
		r.newest[i] = c
		r.changed.Open()
		r.mu.Unlock()
		calling.Lock()
		defer calling.Unlock()
		if up != nil {
			up(c)
		}
	}
	switch {
	case len(r.urls) == 1 && !r.cfg.RetryRefused:
		return Run(ctx, r.urls[0], r.cfg, func(c *Client) { connected(0, c) })
	case len(r.urls) > 1 && r.cfg.Role == lite.RoleSubscriber:
		return roam(ctx, r.urls, r.cfg, connected)
	}
	return r.runAll(ctx, connected)
}

func (r *Relays) setFailure(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failure = err
	r.changed.Open()
}

// refusalBackoff counts the refusals of one relay in a row.
type refusalBackoff int

// next returns how long to wait after a refusal, which ended an attempt or a session of the given length.
func (b *refusalBackoff) next(lived time.Duration) time.Duration {
	if lived >= stable {
		*b = 0
	}
	*b++
	return backoff.After(int(*b), time.Second, 30*time.Second)
}

// runAll keeps a session with each relay.
func (r *Relays) runAll(ctx context.Context, connected func(index int, c *Client)) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var (
		running  sync.WaitGroup
		refusing atomic.Int32
		finished atomic.Bool // by Shutdown
	)
	for i, u := range r.urls {
		cfg := r.cfg
		cfg.Log = cfg.Log.With("peer", host(u))
		if i > 0 {
			cfg.Cost = lite.Some(min(cfg.Cost.V, wire.MaxVarint-spareCost) + spareCost)
		}
		running.Go(func() {
			var refusals refusalBackoff
			for ctx.Err() == nil {
				began := time.Now()
				err := Run(ctx, u, cfg, func(c *Client) { connected(i, c) })
				if err == nil {
					finished.Store(true)
					return
				}
				if int(refusing.Add(1)) == len(r.urls) && !cfg.RetryRefused {
					stop(err)
				}
				if wait := refusals.next(time.Since(began)); ctx.Err() == nil {
					cfg.Log.Warn("relay refuses; will retry", "err", err, "wait", wait)
					_ = timing.Sleep(ctx, wait) // the loop looks at ctx
				}
				refusing.Add(-1)
			}
		})
	}
	if running.Wait(); finished.Load() {
		return nil
	}
	return context.Cause(ctx)
}

// Await waits until a session is open, and returns the first of [Relays.Sessions]. It fails once Run has failed.
func (r *Relays) Await(ctx context.Context) (*Client, error) {
	for {
		r.mu.Lock()
		changed, failure := r.changed.Next(), r.failure
		r.mu.Unlock()
		if sessions := r.Sessions(); len(sessions) > 0 {
			return sessions[0], nil
		}
		if failure != nil {
			return nil, failure
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// Sessions returns the sessions that are open, in the order of their URLs.
func (r *Relays) Sessions() []*Client {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.newest), func(c *Client) bool { return c == nil || c.Conn().Context().Err() != nil })
}

// Shutdown is [Client.Shutdown] for all sessions. A relay that is lost meanwhile is no error if another one has all that
// it asked for. Cancel the context of Run afterwards, which may still be dialling relays that are down.
func (r *Relays) Shutdown(ctx context.Context) error {
	sessions := r.Sessions()
	if len(sessions) == 0 {
		r.mu.Lock()
		sessions = slices.DeleteFunc(slices.Clone(r.newest), func(c *Client) bool { return c == nil }) // they know why
		r.mu.Unlock()
	}
	errs := make([]error, len(sessions))
	var ending sync.WaitGroup
	for i, c := range sessions {
		ending.Go(func() { errs[i] = c.Shutdown(ctx) })
	}
	ending.Wait()
	if ctx.Err() == nil && slices.Contains(errs, nil) {
		return nil
	}
	return cmp.Or(errs...)
}

// host names a relay in the log, without the token that its URL may have.
func host(relay string) string {
	u, err := url.Parse(relay)
	if err != nil {
		return ""
	}
	return cmp.Or(u.Host, u.Path)
}
