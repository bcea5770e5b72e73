package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// FanoutConfig is one measurement.
type FanoutConfig struct {
	// URL leads to the relay; its scheme chooses the transport.
	URL string
	// Ingest leads to the relay that the publisher goes to, from which the other pulls;
	// empty = the same.
	Ingest string
	// Dial says whom to trust. There is no fallback to WebSocket: the URL alone
	// chooses the transport.
	Dial transport.DialConfig
	// Protocol is the only one offered, such as "moq-lite-05" or "moq-transport-18".
	Protocol string
	// Path is the name of the broadcast; empty = one that nobody has used.
	Path string
	// PID is the relay's process, whose use of the machine is read; 0 = unknown.
	PID int
	// IngestPID is the process of the relay at Ingest, whose use is added to that of PID; 0 = it is not.
	IngestPID int
	// Load is what goes through.
	Load Load
	// Ramp is the time over which the viewers connect, Warmup how long frames flow
	// before the window, Window what is measured, and Grace how long after it late
	// frames are waited for at most.
	Ramp, Warmup, Window, Grace time.Duration
	// Phases is the number of parts of the window that are also measured each for
	// itself; 0 = none.
	Phases int
	// OnPhase, unless nil, is told the number of each phase as it begins, from 0.
	OnPhase func(phase int)
}

// FanoutResult is what one measurement found.
type FanoutResult struct {
	URL       string `json:"url"`
	Ingest    string `json:"ingest,omitempty"` // where that is another relay
	Transport string `json:"transport"`        // that the publisher got
	Version   string `json:"version"`
	Load      Load   `json:"load"`

	Expected  uint64  `json:"expected_frames"` // frames of the window times viewers
	Delivered uint64  `json:"delivered_frames"`
	Share     float64 `json:"delivered_share"`
	Groups    Groups  `json:"groups"`
	// PerViewer is the spread of the delivered share over the viewers: what the
	// fan-out really was.
	PerViewer Spread `json:"delivered_share_per_viewer"`
	// Bitrate is the payload that reached all viewers together, in bits per second.
	Bitrate float64 `json:"bits_per_second"`

	// Latency is from when a frame was due to when a viewer had all of it. Late is
	// how late the publisher wrote it: what of the latency is the load's own.
	Latency Quantiles `json:"latency"`
	Late    Quantiles `json:"publisher_late"`

	Relay *Usage `json:"relay,omitempty"`
	Self  Usage  `json:"load_generator"`
	// Others is what all other processes and the kernel used of the machine
	// meanwhile, in cores: the noise around the figures.
	Others float64 `json:"others_cores"`
	// Phases are the parts of the window, where it was cut.
	Phases []Phase `json:"phases,omitempty"`
	// FrameCPU is relay CPU for each frame that arrived during the window, in
	// microseconds; 0 = unknown.
	FrameCPU float64 `json:"relay_cpu_us_per_frame"`
}

// Check says what is wrong with the configuration, or nil.
func (c FanoutConfig) Check() error {
	switch {
	case c.URL == "":
		return errors.New("no relay URL")
	case c.Window <= 0 || c.Warmup < 0 || c.Ramp < 0 || c.Grace < 0:
		return errors.New("times must not be negative, and the window not zero")
	case c.Load.ObjectStreams && !strings.HasPrefix(c.Protocol, "moq-transport-"):
		return fmt.Errorf("a stream for each object needs MoQ Transport, not %s", c.Protocol)
	case c.Phases < 0 || c.Phases > maxPhases:
		return fmt.Errorf("phases %d: want 0 to %d", c.Phases, maxPhases)
	}
	return c.Load.Check()
}

// maxPhases bounds the histograms of a measurement.
const maxPhases = 1000

// Fanout measures once. It ends early with the first session that ends.
func Fanout(ctx context.Context, cfg FanoutConfig) (*FanoutResult, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if cfg.Path == "" {
		cfg.Path = newPath()
	}
	if cfg.Load.Paths {
		return fanoutBehindPaths(ctx, cfg)
	}
	win := cfg.Load.window(cfg.Warmup, cfg.Window)
	f := &fanout{cfg: cfg, clock: newClock(), win: win, latency: newPhases(win, cfg.Phases), late: newLatencies()}
	f.served, f.finished = newCountdown(cfg.Load.subscriptions()), newCountdown(cfg.Load.subscriptions())
	return f.run(ctx)
}

// newPath is a name for a broadcast that nobody has used.
func newPath() string { return fmt.Sprintf("bench/%d-%d", os.Getpid(), time.Now().UnixNano()) }

// fanout is a measurement under way.
type fanout struct {
	cfg       FanoutConfig
	clock     *clock
	win       window
	latency   phases
	late      *latencies
	viewers   []*viewer
	transport string
	served    *countdown // viewers that have yet to get a group
	finished  *countdown // viewers that have yet to read the end of the track
}

// countdown closes zero when tick has been called a given number of times.
type countdown struct {
	left atomic.Int64
	zero chan struct{}
}

func newCountdown(n int) *countdown {
	c := &countdown{zero: make(chan struct{})}
	c.left.Store(int64(n))
	return c
}

func (c *countdown) tick() {
	if c.left.Add(-1) == 0 {
		close(c.zero)
	}
}

func (f *fanout) run(ctx context.Context) (*FanoutResult, error) {
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer g.Wait()
	defer stop()

	publishers, err := f.connect(ctx, g)
	if err != nil {
		return nil, err
	}
	if err := leadIn(ctx, publishers, f.served.zero); err != nil {
		return nil, err
	}
	f.clock.begin()
	for _, p := range publishers {
		g.Go(func() error { return p.run(ctx) })
	}
	used, err := f.measure(ctx)
	stop()
	g.Wait() // what ended a session too early is measure's error
	if err != nil {
		return nil, err
	}
	return f.result(used), nil
}

// used is what the window took.
type used struct {
	usages
	phases []usages
	others float64
}

// measure waits for the window, reads the processes at both ends of it and of
// its phases, and lets late frames come in.
func (f *fanout) measure(ctx context.Context) (u used, err error) {
	if err := f.clock.until(ctx, f.cfg.Load.due(f.win.first)); err != nil {
		return u, err
	}
	whole, before := newMeters(f.cfg.PID, f.cfg.IngestPID), busyNow()
	if err := whole.begin(); err != nil {
		return u, err
	}
	for i := range f.latency.each {
		part, err := f.measurePhase(ctx, i)
		if err != nil {
			return u, err
		}
		u.phases = append(u.phases, part)
	}
	if u.usages, err = whole.end(); err != nil {
		return u, err
	}
	others := busyNow() - before - u.self.CPU
	if u.relay != nil {
		others -= u.relay.CPU
	}
	u.others = max(others.Seconds()/u.self.Span.Seconds(), 0)
	select {
	case <-f.finished.zero:
	case <-time.After(f.cfg.Load.due(f.win.end) + f.cfg.Grace - f.clock.now()):
	case <-ctx.Done():
	}
	return u, context.Cause(ctx)
}

// measurePhase reads the processes from now, when phase i begins, to its end.
func (f *fanout) measurePhase(ctx context.Context, i int) (usages, error) {
	if f.cfg.OnPhase != nil {
		f.cfg.OnPhase(i)
	}
	m := newMeters(f.cfg.PID, f.cfg.IngestPID)
	if err := m.begin(); err != nil {
		return usages{}, err
	}
	if err := f.clock.until(ctx, f.cfg.Load.due(f.latency.span(i).end)); err != nil {
		return usages{}, err
	}
	return m.end()
}

// result adds up; all viewers have ended.
func (f *fanout) result(u used) *FanoutResult {
	load, perViewer := f.cfg.Load, f.win.frames()
	r := &FanoutResult{
		URL: config.RedactURL(f.cfg.URL), Ingest: config.RedactURL(f.cfg.Ingest), Transport: f.transport, Version: f.cfg.Protocol, Load: load,
		Expected: perViewer * uint64(load.subscriptions()),
		Groups:   Groups{Expected: perViewer / uint64(load.GroupFrames) * uint64(load.subscriptions())},
		Latency:  f.latency.quantiles(), Late: f.late.quantiles(),
		Relay: u.relay, Self: u.self, Others: u.others,
	}
	if f.cfg.Phases > 0 {
		r.Phases = f.latency.results(load.subscriptions(), u.phases)
	}
	var arrived, bytes uint64
	var shares []float64
	for _, v := range f.viewers {
		r.Delivered += v.tally.frames
		r.Groups.Whole += v.tally.whole
		r.Groups.Cut += v.tally.cut
		arrived += v.tally.arrived
		bytes += v.tally.bytes
		shares = append(shares, float64(v.tally.frames)/float64(perViewer))
	}
	r.Groups.Skipped = r.Groups.Expected - r.Groups.Whole - r.Groups.Cut
	r.Share = float64(r.Delivered) / float64(r.Expected)
	r.PerViewer = spreadOf(shares)
	r.Bitrate = float64(bytes) * 8 / u.self.Span.Seconds()
	if u.relay != nil && arrived > 0 {
		r.FrameCPU = float64(u.relay.CPU.Microseconds()) / float64(arrived)
	}
	return r
}

// Print writes the result for people to read.
func (r *FanoutResult) Print(w io.Writer) error {
	l := r.Load
	fmt.Fprintf(w, "%s over %s: %v frames/s of %d bytes, %d a group, to %d viewers\n",
		r.Version, r.Transport, l.Rate, l.FrameBytes, l.GroupFrames, l.Viewers)
	if l.Broadcasts > 0 {
		_, _ = fmt.Fprintf(w, "broadcasts  %d, each watched once\n", l.Broadcasts)
	}
	fmt.Fprintf(w, "delivered   %d of %d frames (%.3f %%), %.1f Mbit/s; by viewer %.3f to %.3f %%\n",
		r.Delivered, r.Expected, 100*r.Share, r.Bitrate/1e6, 100*r.PerViewer.Min, 100*r.PerViewer.Max)
	fmt.Fprintf(w, "groups      %d whole, %d cut, %d skipped\n", r.Groups.Whole, r.Groups.Cut, r.Groups.Skipped)
	fmt.Fprintf(w, "latency     %v\n", r.Latency)
	fmt.Fprintf(w, "publisher   late by %v\n", r.Late)
	if u := r.Relay; u != nil {
		fmt.Fprintf(w, "relay       %.1f µs of CPU a frame; %v\n", r.FrameCPU, *u)
	}
	_, err := fmt.Fprintf(w, "load        %v\nothers      %.2f cores\n", r.Self, r.Others)
	return err
}

// String lists the quantiles.
func (q Quantiles) String() string {
	return fmt.Sprintf("p50 %v, p99 %v, p99.9 %v, max %v", micros(q.P50), micros(q.P99), micros(q.P999), micros(q.Max))
}

// micros is a figure of Quantiles as a time.
func micros(us int64) time.Duration { return time.Duration(us) * time.Microsecond }

// String is the usage on one line.
func (u Usage) String() string {
	return fmt.Sprintf("%.1f %% of a core, %.1f MiB, %d + %d context switches",
		100*u.Share(), float64(u.RSS)/(1<<20), u.Voluntary, u.Involuntary)
}
