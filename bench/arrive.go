package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"sync"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Arrivals is how viewers who try until they get in have fared. Times count from the first of them.
type Arrivals struct {
	Elapsed time.Duration `json:"elapsed_ns"`
	// Begun viewers have made their first attempt, the last of them at LastBegun.
	Begun     int           `json:"begun"`
	LastBegun time.Duration `json:"last_begun_ns"`
	// In viewers have had a frame. Served ones have had one in the last three seconds.
	In     int `json:"in"`
	Served int `json:"served"`
	// Half, Most and All are when 50, 95 and 100 % of the viewers were in; 0 = not yet.
	Half time.Duration `json:"half_ns"`
	Most time.Duration `json:"most_ns"`
	All  time.Duration `json:"all_ns"`
	// Attempts are dials. Failures counts those that have ended by kind: "full", "refused" (in the handshake), "timeout",
	// "HTTP" or "code" with its number, "dropped" (after a frame), "other".
	Attempts int            `json:"attempts"`
	Failures map[string]int `json:"failures,omitempty"`
	// Frames came whole. Lost ones lie between a viewer's first and newest, and did not.
	Frames uint64 `json:"frames"`
	Lost   uint64 `json:"lost_frames"`
	// Worst is the longest latency of a frame that was due after its viewer's first had come.
	Worst time.Duration `json:"worst_latency_ns"`
}

const (
	arrivalReports = 250 * time.Millisecond
	codeFull       = 567 // closes a session that a relay has no room for
	servedFor      = 3 * time.Second
	// Each processor dials for dialsAtOnce viewers at a time. With more, answers would lie unread until the viewers sent
	// their packets again, which viewers on machines of their own do not. A slow answer holds up others for dialTurn at most.
	dialsAtOnce = 32
	dialTurn    = 100 * time.Millisecond
)

// Arrive lets viewers of a storm's broadcast (cfg.Watch) arrive over the ramp, and keeps them until ctx ends. Those who are
// refused try again. tell is called four times a second.
func Arrive(ctx context.Context, cfg HoldConfig, tell func(Arrivals)) error {
	if err := cfg.Check(); err != nil {
		return err
	}
	a := newAudience(cfg)
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { a.run(ctx) })
	for range timing.Ticks(ctx, arrivalReports) {
		tell(a.arrivals())
	}
	return nil
}

// audience is viewers who try until they get in.
type audience struct {
	cfg   HoldConfig
	began time.Time
	turns chan struct{} // has a token for each dial that is under way

	mu    sync.Mutex // guards what follows
	count Arrivals
	seats []seat
}

// seat is what one viewer got, over all of its sessions.
type seat struct {
	first, newest, frames uint64
	in, last              time.Time // when its first and its last frame came
}

func newAudience(cfg HoldConfig) *audience {
	return &audience{
		cfg: cfg, began: time.Now(), turns: make(chan struct{}, dialsAtOnce*runtime.GOMAXPROCS(0)),
		count: Arrivals{Failures: make(map[string]int)}, seats: make([]seat, cfg.Sessions),
	}
}

// run returns when ctx has ended, and all viewers have left.
func (a *audience) run(ctx context.Context) {
	var viewers sync.WaitGroup
	defer viewers.Wait()
	for i := range a.seats {
		if timing.Sleep(ctx, time.Until(a.began.Add(a.cfg.Ramp*time.Duration(i)/time.Duration(len(a.seats))))) != nil {
			return
		}
		viewers.Go(func() { a.insist(ctx, &a.seats[i]) })
	}
}

// insist is one viewer.
func (a *audience) insist(ctx context.Context, s *seat) {
	for failures := 1; ; failures++ {
		select {
		case a.turns <- struct{}{}:
		case <-ctx.Done():
			return
		}
		a.mu.Lock()
		if a.count.Attempts++; failures == 1 {
			a.count.Begun, a.count.LastBegun = a.count.Begun+1, time.Since(a.began)
		}
		had := s.frames
		a.mu.Unlock()
		err := a.attempt(ctx, s)
		if ctx.Err() != nil {
			return
		}
		kind, wait := judgeFailure(err, failures, a.cfg.Browsers, rand.Float64())
		a.mu.Lock()
		if s.frames > had {
			kind = "dropped"
		}
		a.count.Failures[kind]++
		a.mu.Unlock()
		if timing.Sleep(ctx, wait) != nil {
			return
		}
	}
}

// judgeFailure names the end of an attempt, and says how long to wait: what a full relay asks for and up to a quarter
// more, or else up to 1, 2, 4, then 5 s. A browser cannot read why its handshake was refused. random is from 0 to 1.
func judgeFailure(err error, failures int, browser bool, random float64) (kind string, wait time.Duration) {
	wait = backoff.Spread(backoff.After(failures, time.Second, 5*time.Second), random)
	asked, told := transport.RetryAfter(err)
	if !told {
		asked = 2 * time.Second // as the player does
	}
	asked = time.Duration(float64(max(asked, minRetryWait)) * (1 + random/4))
	if closed, ok := errors.AsType[*session.CloseError](err); ok && closed.Remote {
		if closed.Code == codeFull {
			return "full", asked
		}
		return fmt.Sprintf("code %d", closed.Code), wait
	}
	if status, ok := errors.AsType[*transport.StatusError](err); ok {
		return fmt.Sprintf("HTTP %d", status.Status), wait
	}
	if refusal, ok := errors.AsType[*quic.TransportError](err); ok && refusal.ErrorCode == quic.ConnectionRefused {
		if told && !browser {
			return "refused", asked
		}
		return "refused", wait
	}
	var late interface{ Timeout() bool }
	if errors.As(err, &late) && late.Timeout() {
		return "timeout", wait
	}
	return "other", wait
}

// attempt is one session, from its dial to its end. It gives back the caller's turn.
func (a *audience) attempt(ctx context.Context, s *seat) error {
	origin := moq.NewOrigin(session.RandomID(), moq.NewHeadCache(viewerCache, viewerHead))
	turn := time.AfterFunc(dialTurn, func() { <-a.turns })
	c, err := dial(ctx, a.cfg.URL, a.cfg.Dial, a.cfg.Protocol, origin)
	if turn.Stop() {
		<-a.turns
	}
	if err != nil {
		return err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() {
		defer stop()
		w := origin.Watch(a.cfg.Watch, moq.Reader{})
		defer w.Close()
		if ev, err := w.Wait(ctx); err == nil {
			v := viewer{load: Load{Rate: 1}, clock: newClock(), got: func(f stamp) { a.got(s, f, time.Now()) }}
			_ = v.run(ctx, ev.Broadcast)       // the session's end says more, and a refusal may reach the subscription first
			_ = timing.Sleep(ctx, time.Second) // ends with the session
		}
	})
	return c.Run(ctx)
}

// got counts a frame, whose due time counts from 1970, since its publisher may be another process.
func (a *audience) got(s *seat, f stamp, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s.frames == 0 {
		s.first, s.in = f.number, now
		a.count.In++
		for percent, when := range map[int]*time.Duration{50: &a.count.Half, 95: &a.count.Most, 100: &a.count.All} {
			if *when == 0 && a.count.In*100 >= percent*len(a.seats) {
				*when = now.Sub(a.began)
			}
		}
	}
	if f.number < s.first {
		return
	}
	s.frames, s.newest, s.last = s.frames+1, max(s.newest, f.number), now
	if due := time.Unix(0, int64(f.due)); due.After(s.in) {
		a.count.Worst = max(a.count.Worst, now.Sub(due))
	}
}

func (a *audience) arrivals() Arrivals { return a.upTo(0) }

// upTo is arrivals when all who are in should have every frame before end.
func (a *audience) upTo(end uint64) Arrivals {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.count
	c.Elapsed, c.Failures = time.Since(a.began), maps.Clone(c.Failures)
	for _, s := range a.seats {
		if s.frames == 0 {
			continue
		}
		c.Frames += s.frames
		c.Lost += increase(s.frames, max(s.newest+1, end)-s.first)
		if time.Since(s.last) < servedFor {
			c.Served++
		}
	}
	return c
}
