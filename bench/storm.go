package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// The loads of storms, with the viewers who watch before.
var (
	// StormLoad costs next to nothing, so that only joining counts.
	StormLoad = Load{Name: "tick", Rate: 1, FrameBytes: 300, GroupFrames: 1, Viewers: 200}
	// OverloadLoad is hd.
	OverloadLoad = Load{Name: "hd", Rate: 30, FrameBytes: 25000, GroupFrames: 30, Viewers: 20}
)

// slowProcessor makes a Go program do without the processor's optional instructions, such as those that encrypt. The
// relay then needs more time for a frame than the generator, which would otherwise reach its limit first.
const slowProcessor = "GODEBUG=cpu.all=off"

// StormConfig is a crowd that arrives at a relay which already has viewers.
type StormConfig struct {
	// Relay is started for each round.
	Relay            Relay
	Scheme, Protocol string
	// Load is the broadcast, and how many watch it before the storm.
	Load Load
	// Viewers arrive over Ramp. With Overload, 0 = so many that there are twice as many as the relay can serve.
	Viewers int
	Ramp    time.Duration
	// Browsers is that of HoldConfig.
	Browsers bool
	// Limit is how long a round lasts at most.
	Limit time.Duration
	// Overload slows the relay down, measures its capacity first, and makes each round last until Limit.
	Overload bool
	// Baseline repeats each round with admission off.
	Baseline bool
	Rounds   int
	// RelayCPUs, LoadCPUs and Progress are those of CompareConfig. This process moves to LoadCPUs.
	RelayCPUs, LoadCPUs string
	Progress            io.Writer
	// Tool is the command "moqmesh bench".
	Tool []string
}

// Check says what is wrong with the configuration, or nil.
func (c StormConfig) Check() error {
	switch {
	case c.Viewers < 0 || c.Viewers > 100_000 || c.Viewers == 0 && !c.Overload:
		return fmt.Errorf("viewers %d: want 1 to 100000", c.Viewers)
	case c.Rounds < 1 || c.Rounds > 100:
		return fmt.Errorf("rounds %d: want 1 to 100", c.Rounds)
	case c.Load.Viewers < 1 || c.Load.Viewers > 100_000:
		return fmt.Errorf("watchers %d: want 1 to 100000", c.Load.Viewers)
	case c.Ramp < 0:
		return fmt.Errorf("ramp %v: want 0 or more", c.Ramp)
	case c.Limit <= 0:
		return fmt.Errorf("duration %v: want more than 0", c.Limit)
	case c.Scheme != "moqt" && c.Scheme != "https":
		return fmt.Errorf("scheme %q: want moqt or https", c.Scheme)
	case c.Baseline && c.Overload:
		return errors.New("an overload has no baseline, since not all viewers can get in")
	case len(c.Tool) == 0:
		return errors.New("no command for the viewers")
	}
	return c.Load.Check()
}

// StormRound is what one storm did.
type StormRound struct {
	// Crowd arrived in the storm. Watchers were there before.
	Crowd    Arrivals `json:"crowd"`
	Watchers Arrivals `json:"watchers"`
	// Relay and Generator cover the storm, Steady the relay in the last third of a round that lasted until its limit.
	Relay     Usage   `json:"relay"`
	Steady    Usage   `json:"relay_steady"`
	Generator float64 `json:"load_generator_cores"`
}

// Storm measures all rounds. On an error the report holds those before it.
func Storm(ctx context.Context, cfg StormConfig) (*StormReport, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if cfg.Progress == nil {
		cfg.Progress = io.Discard
	}
	r := newStormReport(ctx, cfg)
	if err := launch.PinSelf(ctx, cfg.LoadCPUs); err != nil {
		return nil, err
	}
	if cfg.Overload {
		cfg.Relay.env, r.Slowed = []string{slowProcessor}, slowProcessor
		var err error
		if r.Capacity, err = cfg.capacity(ctx); err != nil {
			return nil, fmt.Errorf("measure the capacity: %w", err)
		}
		if cfg.Viewers == 0 {
			cfg.Viewers = max(2*r.Capacity-cfg.Load.Viewers, 1)
		}
	}
	r.Viewers = cfg.Viewers
	open := cfg
	open.Relay.Config = OurConfig
	for n := 1; n <= cfg.Rounds; n++ {
		err := cfg.appendRound(ctx, &r.Rounds, strconv.Itoa(n))
		if err == nil && cfg.Baseline {
			err = open.appendRound(ctx, &r.Baseline, fmt.Sprintf("%d, admission off", n))
		}
		if err != nil {
			return r, fmt.Errorf("round %d: %w", n, err)
		}
	}
	return r, nil
}

// appendRound measures a storm on a fresh relay.
func (c StormConfig) appendRound(ctx context.Context, rounds *[]StormRound, name string) error {
	one := comparison{cfg: CompareConfig{Relays: []Relay{c.Relay}, RelayCPUs: c.RelayCPUs}}
	return one.withRelays(ctx, func(up []*running) error {
		round, err := c.round(ctx, up[0])
		if err == nil {
			*rounds = append(*rounds, round)
			_, _ = fmt.Fprintf(c.Progress, "%s: %s\n", name, round)
		}
		return err
	})
}

// capacity is the number of viewers that would take all of a core. A frame costs less under load, so the estimate from a
// few viewers is corrected by a run with most of that many.
func (c StormConfig) capacity(ctx context.Context) (int, error) {
	relay := c.Relay
	relay.Config = OurConfig
	search := CapacityConfig{
		Load: c.Load, Scheme: c.Scheme, Protocol: c.Protocol, RelayCPUs: c.RelayCPUs, LoadCPUs: c.LoadCPUs,
		Fanout: append(slices.Clone(c.Tool), "fanout"), Window: 3 * time.Second,
	}
	viewers, most := c.Load.Viewers, 0.0
	for range 2 {
		step, err := search.step(ctx, relay, viewers)
		if err != nil {
			return 0, err
		}
		if step.FrameCPU == 0 {
			return 0, fmt.Errorf("no figure with %d viewers: %s", viewers, step.Error)
		}
		most = 1e6 / (step.FrameCPU * c.Load.Rate)
		_, _ = fmt.Fprintf(c.Progress, "%d viewers: %.0f µs a frame, so a core serves %.0f\n", viewers, step.FrameCPU, most)
		viewers = max(int(0.75*most), 1)
	}
	return int(most), nil
}

// round publishes, seats the watchers, and lets the crowd loose.
func (c StormConfig) round(ctx context.Context, relay *running) (r StormRound, err error) {
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer func() { stop(); _ = g.Wait() }() // an early end is the cause of ctx
	f := &fanout{cfg: FanoutConfig{URL: relay.url("moqt"), Dial: insecure(), Protocol: c.Protocol, Path: newPath()}}
	track, err := f.publish(ctx, g)
	if err != nil {
		return r, fmt.Errorf("publish: %w", err)
	}
	p := &endless{publisher: publisher{load: c.Load, track: track}}
	g.Go(func() error { return p.run(ctx) })
	hold := HoldConfig{
		URL: relay.url(c.Scheme), Dial: insecure(), Protocol: c.Protocol, Watch: f.cfg.Path,
		Sessions: c.Load.Viewers, Ramp: time.Duration(c.Load.Viewers) * 10 * time.Millisecond,
	}
	watchers := newAudience(hold)
	g.Go(func() error { watchers.run(ctx); return nil })
	if !await(ctx, hold.Ramp+time.Minute, func() bool { return watchers.arrivals().All > 0 }) {
		return r, errors.Join(errors.New("the first viewers do not get in"), context.Cause(ctx))
	}
	if err := timing.Sleep(ctx, min(time.Second, c.Limit)); err != nil { // the relay calms down
		return r, err
	}
	if r, err = c.crowd(ctx, g, hold, relay.pid()); err != nil {
		return r, err
	}
	end := p.written.Load()
	await(ctx, maxAge, func() bool { r.Watchers = watchers.upTo(end); return r.Watchers.Lost == 0 })
	return r, context.Cause(ctx)
}

// await reports whether done became true in time.
func await(ctx context.Context, longest time.Duration, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	for range timing.Ticks(ctx, 50*time.Millisecond) {
		if done() {
			return true
		}
	}
	return false
}

// crowd starts the arriving viewers, and follows them until all are in or the time is over. Their process has a low
// priority, so that their handshakes do not delay the publisher and the watchers. It ends with ctx.
func (c StormConfig) crowd(ctx context.Context, g *errgroup.Group, to HoldConfig, relay int) (r StormRound, err error) {
	cmd := launch.Pinned(ctx, "", "nice", slices.Concat([]string{"-n", "10"}, c.Tool, []string{
		"arrive", to.URL, "--protocol", to.Protocol, "--watch", to.Watch, "--tls-insecure",
		"--viewers", strconv.Itoa(c.Viewers), "--ramp", c.Ramp.String(), "--browsers=" + strconv.FormatBool(c.Browsers),
	})...)
	p, out, err := launch.StartPiped("the viewers", cmd)
	if err != nil {
		return r, err
	}
	lines := bufio.NewScanner(out)
	defer g.Go(func() error { _, _ = io.Copy(io.Discard, out); <-p.Exited; return out.Close() }) // it is killed
	m, generator, steady := newMeters(relay), meter{pid: p.PID()}, meter{pid: relay}
	if err := errors.Join(m.begin(), generator.begin()); err != nil {
		return r, err
	}
	for r.Crowd.Elapsed < c.Limit && (c.Overload || r.Crowd.All == 0) {
		if !lines.Scan() {
			p.Kill()
			return r, errors.Join(p.Explain(errors.New("they ended too early")), context.Cause(ctx))
		}
		if err := json.Unmarshal(lines.Bytes(), &r.Crowd); err != nil {
			return r, fmt.Errorf("read what the viewers tell: %w", err)
		}
		if steady.begun.IsZero() && r.Crowd.Elapsed >= c.Limit*2/3 {
			if err := steady.begin(); err != nil {
				return r, err
			}
		}
	}
	used, err := m.end()
	if err != nil {
		return r, err
	}
	theirs, err := generator.end()
	if r.Relay, r.Generator = *used.relay, used.self.Share()+theirs.Share(); err == nil && r.Crowd.Elapsed >= c.Limit {
		r.Steady, err = steady.end()
	}
	return r, err
}
