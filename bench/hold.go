package bench

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// HoldConfig is a number of sessions to keep open.
type HoldConfig struct {
	// URL, Dial and Protocol are those of FanoutConfig.
	URL      string
	Dial     transport.DialConfig
	Protocol string
	// Sessions is how many there are, and Ramp the time over which they connect.
	Sessions int
	Ramp     time.Duration
	// Watch is a broadcast of Fanout's that each session reads from when it is
	// announced on; empty = the sessions stay idle.
	Watch string
	// Browsers makes the viewers of [Arrive] ignore the wait that comes with a refused handshake.
	Browsers bool
}

// Held says how the sessions fared.
type Held struct {
	Open   int    `json:"open"`   // sessions that are up
	Ended  int    `json:"ended"`  // sessions that were up, and ended by themselves
	Frames uint64 `json:"frames"` // whole frames that they read
	// Postponed counts the handshakes that the relay refused with a time to return, and that were tried again.
	Postponed int `json:"postponed,omitempty"`
}

// Check says what is wrong with the configuration, or nil.
func (c HoldConfig) Check() error {
	switch {
	case c.URL == "":
		return errors.New("no relay URL")
	case c.Sessions < 1 || c.Sessions > 100_000:
		return fmt.Errorf("sessions %d: want 1 to 100000", c.Sessions)
	case c.Ramp < 0:
		return errors.New("the ramp must not be negative")
	}
	return nil
}

// Hold opens the sessions, calls ready when all are up, and keeps them until ctx
// ends. A session that ends by itself is counted and not replaced; one that
// cannot be opened is an error. A relay that paces handshakes may postpone each session for up to 30 s.
func Hold(ctx context.Context, cfg HoldConfig, ready func(Held)) (Held, error) {
	if err := cfg.Check(); err != nil {
		return Held{}, err
	}
	ctx, stop := context.WithCancel(ctx)
	h, running := &holder{cfg: cfg}, new(errgroup.Group)
	defer running.Wait()
	defer stop()
	if err := h.openAll(ctx, running); err != nil {
		return h.held(), err
	}
	ready(h.held())
	<-ctx.Done()
	return h.held(), nil
}

// holder keeps sessions open.
type holder struct {
	cfg         HoldConfig
	open, ended atomic.Int64
	frames      atomic.Uint64
	postponed   atomic.Int64
}

func (h *holder) held() Held {
	return Held{Open: int(h.open.Load()), Ended: int(h.ended.Load()), Frames: h.frames.Load(), Postponed: int(h.postponed.Load())}
}

// openAll opens the sessions, spread over the ramp.
func (h *holder) openAll(ctx context.Context, running *errgroup.Group) error {
	return rampUp(ctx, h.cfg.Sessions, h.cfg.Ramp, func(dialCtx context.Context, _ int) error {
		return h.obeyRetryHints(dialCtx, func() error { return h.openOne(ctx, dialCtx, running) })
	})
}

// admissionTimeout is how long a relay may postpone a session of [Hold]. minRetryWait is the least time between two attempts.
const admissionTimeout, minRetryWait = 30 * time.Second, 100 * time.Millisecond

// obeyRetryHints calls open, and again whenever the relay has named a time to return. It returns the last result.
func (h *holder) obeyRetryHints(ctx context.Context, open func() error) error {
	deadline := time.Now().Add(admissionTimeout)
	for {
		err := open()
		wait, hinted := transport.RetryAfter(err)
		wait = max(wait, minRetryWait)
		if !hinted || wait > time.Until(deadline) {
			return err
		}
		if timing.Sleep(ctx, wait) != nil {
			return err
		}
		h.postponed.Add(1)
	}
}

// openOne opens a session that runs until ctx ends.
func (h *holder) openOne(ctx, dialCtx context.Context, running *errgroup.Group) error {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(viewerCache))
	c, err := dial(dialCtx, h.cfg.URL, h.cfg.Dial, h.cfg.Protocol, origin)
	if err != nil {
		return err
	}
	h.open.Add(1)
	running.Go(func() error {
		c.Run(ctx)
		if ctx.Err() == nil {
			h.open.Add(-1)
			h.ended.Add(1)
		}
		return nil
	})
	if h.cfg.Watch != "" {
		running.Go(func() error { h.watch(ctx, origin); return nil })
	}
	return nil
}

// watch reads the broadcast when it comes, until it ends.
func (h *holder) watch(ctx context.Context, origin *moq.Origin) {
	w := origin.Watch(h.cfg.Watch, moq.Reader{})
	defer w.Close()
	ev, err := w.Wait(ctx)
	if err != nil {
		return
	}
	sub, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: trackName}, moq.SubscribeOptions{Priority: 128, MaxAge: maxAge}, nil)
	if err != nil {
		return
	}
	defer sub.Close()
	for {
		g, ok, err := sub.NextGroup(ctx)
		if err != nil || !ok {
			return
		}
		h.read(ctx, g)
	}
}

// read counts the frames of a group, as far as they come.
func (h *holder) read(ctx context.Context, g moq.GroupReader) {
	for {
		if _, ok, err := g.ReadFrame(ctx); err != nil || !ok {
			return
		}
		h.frames.Add(1)
	}
}
