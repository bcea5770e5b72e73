package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// CompareConfig says what is compared, with what, and for how long.
type CompareConfig struct {
	// Relays are compared with the first of them.
	Relays []Relay
	// Loads are measured in turn over each protocol and scheme, on every relay before
	// the next. Protocols are such as "moq-lite-05" and "moq-transport-18"; schemes
	// choose the transports: "moqt" and "https".
	Loads     []Load
	Protocols []string
	Schemes   []string
	// Rounds repeat everything with fresh processes.
	Rounds int
	// Window, Warmup, Ramp and Grace are those of each measurement.
	Window, Warmup, Ramp, Grace time.Duration
	// RelayCPUs and LoadCPUs keep relays and load apart, as taskset takes them;
	// empty = anywhere.
	RelayCPUs, LoadCPUs string
	// Fanout is the command that runs one measurement: "moqmesh bench fanout".
	Fanout []string
	// Saturate, if its rate is not 0, is a load whose viewers are doubled on each
	// relay until something gives, over the first protocol and scheme.
	Saturate Load
	// MoqLoad is the second generator's program, which speaks the same; empty = none.
	MoqLoad string
	// Deprecated: use MoqLoad. This program, which takes the same arguments, runs where that is empty.
	MoqBench string
	// Generators are "fanout" and "moq-load", which runs over the first protocol and scheme only; none = all that have
	// a program.
	Generators []string
	// FirstFrame also measures how long our client waits for its first frame, in the protocol that it prefers.
	FirstFrame bool
	// Idle is a number of idle sessions whose memory is measured in builds of our relay; 0 = none.
	Idle int
	// Floor also measures the least that a frame of each fan-out over QUIC can cost on this machine.
	Floor bool
	// Variant, unless empty, are arguments with which the first build of our relay runs once more, as
	// "moqmesh-relay-variant".
	Variant []string
	// Progress gets a line for each measurement; nil discards them.
	Progress io.Writer
}

// Compare measures all relays. On an error the report holds what was measured
// until then. Paths run in this process, so a load that has them moves it to LoadCPUs.
func Compare(ctx context.Context, cfg CompareConfig) (*Report, error) {
	if len(cfg.Relays) == 0 || len(cfg.Fanout) == 0 || len(cfg.Protocols) == 0 || len(cfg.Schemes) == 0 {
		return nil, errors.New("compare: no relays, no command to measure with, or nothing to speak to them")
	}
	if cfg.Progress == nil {
		cfg.Progress = io.Discard
	}
	if len(cfg.Generators) == 0 {
		if cfg.Generators = []string{ownGenerator}; cfg.secondProgram() != "" {
			cfg.Generators = append(cfg.Generators, otherGenerator)
		}
	}
	if len(cfg.Variant) > 0 {
		i := slices.IndexFunc(cfg.Relays, Relay.ours)
		if i < 0 {
			return nil, errors.New("compare: a variant needs a build of moqmesh-relay among the relays")
		}
		variant := cfg.Relays[i]
		variant.Name, variant.args = "moqmesh-relay-variant", cfg.Variant
		cfg.Relays = append(slices.Clip(cfg.Relays), variant)
	}
	c := &comparison{cfg: cfg, report: newReport(ctx, cfg)}
	if slices.ContainsFunc(cfg.Loads, func(l Load) bool { return l.Paths }) {
		if err := launch.PinSelf(ctx, cfg.LoadCPUs); err != nil {
			return nil, err
		}
	}
	for round := 1; round <= cfg.Rounds; round++ {
		if err := c.withRelays(ctx, func(relays []*running) error { return c.round(ctx, round, relays) }); err != nil {
			return c.report, fmt.Errorf("round %d: %w", round, err)
		}
	}
	c.report.agree()
	if cfg.Saturate.Rate == 0 {
		return c.report, nil
	}
	return c.report, c.withRelays(ctx, func(relays []*running) error { return c.saturateAll(ctx, relays) })
}

// secondProgram is the second generator; empty = none.
func (cfg CompareConfig) secondProgram() string { return cmp.Or(cfg.MoqLoad, cfg.MoqBench) }

// comparison is a comparison under way.
type comparison struct {
	cfg    CompareConfig
	report *Report
}

// withRelays runs f with all relays up. Those that are not under load sleep.
func (c *comparison) withRelays(ctx context.Context, f func([]*running) error) error {
	dir, err := os.MkdirTemp("", "moqmesh-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var up []*running
	for _, r := range c.cfg.Relays {
		run, err := r.start(ctx, dir, c.cfg.RelayCPUs)
		if err != nil {
			return err
		}
		defer run.stop()
		up = append(up, run)
	}
	return f(up)
}

// round measures every load on every relay, beginning with another one each time.
func (c *comparison) round(ctx context.Context, round int, relays []*running) error {
	turn := round
	for _, at := range c.report.cells() {
		floor := c.floor(ctx, at)
		for i := range relays {
			r := relays[(turn+i)%len(relays)]
			if !at.has(r.Name) {
				continue
			}
			measure := c.fanout
			if at.generator == otherGenerator {
				measure = c.moqLoad
			}
			result, err := measure(ctx, r, at)
			if err != nil {
				return fmt.Errorf("%s over %s on %s: %w", at.load.Name, at.protocol, r.Name, err)
			}
			m := Measurement{Round: round, Relay: r.Name, Scheme: at.scheme, Generator: at.generator, Floor: floor, FanoutResult: *result}
			c.report.Measurements = append(c.report.Measurements, m)
			fmt.Fprintln(c.cfg.Progress, m)
		}
		turn++
	}
	return c.sessions(ctx, round, relays)
}

// first is where one load is measured that is not part of the rounds.
func (c *comparison) first(load Load) cell {
	return cell{load: load, protocol: c.cfg.Protocols[0], scheme: c.cfg.Schemes[0]}
}

// fanout runs one measurement in a process of its own.
func (c *comparison) fanout(ctx context.Context, r *running, at cell) (result *FanoutResult, err error) {
	err = c.withStage(ctx, r, at.load, func(ctx context.Context, s stage) (err error) {
		result, err = c.fanoutOn(ctx, s, at)
		return err
	})
	return result, err
}

func (c *comparison) fanoutOn(ctx context.Context, s stage, at cell) (*FanoutResult, error) {
	load := at.load
	args := append(c.cfg.Fanout[1:len(c.cfg.Fanout):len(c.cfg.Fanout)],
		"--relay", urlOf(at.scheme, s.viewers), "--pid", strconv.Itoa(s.pid), "--protocol", at.protocol,
		"--rate", strconv.FormatFloat(load.Rate, 'g', -1, 64), "--frame-size", strconv.Itoa(load.FrameBytes),
		"--group-size", strconv.Itoa(load.GroupFrames), "--viewers", strconv.Itoa(load.Viewers),
		"--duration", c.cfg.Window.String(), "--warmup", c.cfg.Warmup.String(),
		"--ramp", c.cfg.Ramp.String(), "--grace", c.grace(load).String(), "--tls-insecure", "--json")
	if load.ObjectStreams {
		args = append(args, "--object-streams")
	}
	if load.Broadcasts > 0 {
		args = append(args, "--broadcasts", strconv.Itoa(load.Broadcasts), "--ingest-pid", strconv.Itoa(s.ingestPID))
	}
	if s.publisher != s.viewers {
		args = append(args, "--ingest", urlOf(at.scheme, s.publisher))
	}
	cmd := launch.Pinned(ctx, c.cfg.LoadCPUs, c.cfg.Fanout[0], args...)
	var out bytes.Buffer
	cmd.Stdout = &out
	p, err := launch.Start("the generator", cmd)
	if err == nil {
		err = p.Wait()
	}
	if err != nil {
		return nil, fmt.Errorf("measure: %w", err)
	}
	var result FanoutResult
	if err := json.Unmarshal(out.Bytes(), &result); err != nil {
		return nil, fmt.Errorf("read the measurement: %w", err)
	}
	result.Load = load
	return &result, nil
}

// grace is how long late frames are waited for.
func (c *comparison) grace(load Load) time.Duration {
	if load.Broadcasts > 0 { // the last publisher's frames are due at the very end, and the wait ends when all have come
		return max(c.cfg.Grace, maxAge)
	}
	if load.Paths {
		return c.cfg.Grace + time.Duration(load.Upstream+2)*pathRTT
	}
	return c.cfg.Grace
}

// saturateAll runs the saturation ramp on each relay.
func (c *comparison) saturateAll(ctx context.Context, relays []*running) error {
	for _, r := range relays {
		if err := c.saturate(ctx, r); err != nil {
			return fmt.Errorf("saturate %s: %w", r.Name, err)
		}
	}
	return nil
}
