package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"
)

// CapacityConfig describes a search for the number of viewers that relays serve without loss.
type CapacityConfig struct {
	// Relays are compared with the first of them.
	Relays []Relay
	// Load is what the viewers watch. The search starts at its number of viewers.
	Load Load
	// Protocol is a version such as "moq-lite-05", and Scheme "moqt" or "https".
	Protocol, Scheme string
	// Runs is the number of measurements of each relay.
	Runs int
	// Warmup and Window are those of each measurement.
	Warmup, Window time.Duration
	// RelayCPUs, LoadCPUs, Fanout and Progress are as in [CompareConfig].
	RelayCPUs, LoadCPUs string
	Fanout              []string
	Progress            io.Writer
}

// Check says what is wrong with the configuration, or nil.
func (c CapacityConfig) Check() error {
	switch {
	case c.Scheme != "moqt" && c.Scheme != "https":
		return fmt.Errorf("scheme %q: want moqt or https", c.Scheme)
	case c.Runs < 1 || c.Runs > 1000:
		return fmt.Errorf("runs %d: want 1 to 1000", c.Runs)
	case c.Window <= 0 || c.Warmup < 0:
		return errors.New("times must not be negative, and the window not zero")
	}
	return c.Load.Check()
}

// capacityGrace is how long the last frames may take. A relay that falls behind slowly loses nothing for
// many seconds, but misses this.
const capacityGrace = 500 * time.Millisecond

// CapacityReport is the result of [Capacity].
type CapacityReport struct {
	Date     time.Time   `json:"date"`
	Machine  Machine     `json:"machine"`
	Command  []string    `json:"command"`
	Load     Load        `json:"load"`
	Protocol string      `json:"protocol"`
	Scheme   string      `json:"scheme"`
	Relays   []Staircase `json:"relays"`
}

// Capacity searches for the number of viewers that each relay serves without loss. The relays take turns, so that all
// see the same noise, and each run has a fresh process. On an error the report holds the runs until then.
func Capacity(ctx context.Context, cfg CapacityConfig) (*CapacityReport, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if len(cfg.Relays) == 0 || len(cfg.Fanout) == 0 {
		return nil, errors.New("capacity: no relays, or no command to measure with")
	}
	if cfg.Progress == nil {
		cfg.Progress = io.Discard
	}
	r := &CapacityReport{
		Date: time.Now().UTC().Truncate(time.Second), Machine: thisMachine(), Command: command(os.Args),
		Load: cfg.Load, Protocol: cfg.Protocol, Scheme: cfg.Scheme,
	}
	for _, relay := range cfg.Relays {
		r.Relays = append(r.Relays, Staircase{Relay: relay.about(ctx)})
	}
	for run := 1; run <= cfg.Runs; run++ {
		for i, relay := range cfg.Relays {
			s := &r.Relays[i]
			step, err := cfg.step(ctx, relay, s.next(cfg.Load.Viewers))
			if err != nil {
				return r, err
			}
			if step.Error != "" && run == 1 && i == 0 { // more likely a wrong setup than an overload
				return r, fmt.Errorf("%s with %d viewers: %s", relay.Name, step.Viewers, step.Error)
			}
			s.Steps = append(s.Steps, step)
			fmt.Fprintf(cfg.Progress, "%2d of %d  %-20s %v\n", run, cfg.Runs, relay.Name, step)
		}
	}
	return r, nil
}

// step starts the relay and measures it once.
func (c CapacityConfig) step(ctx context.Context, relay Relay, viewers int) (step Step, err error) {
	one := comparison{cfg: CompareConfig{
		Relays: []Relay{relay}, RelayCPUs: c.RelayCPUs, LoadCPUs: c.LoadCPUs, Fanout: c.Fanout,
		Window: c.Window, Warmup: c.Warmup, Ramp: time.Duration(viewers) * 3 * time.Millisecond, Grace: capacityGrace,
	}}
	c.Load.Viewers, step.Viewers = viewers, viewers
	err = one.withRelays(ctx, func(up []*running) error {
		got, err := one.fanout(ctx, up[0], cell{load: c.Load, protocol: c.Protocol, scheme: c.Scheme})
		if err != nil {
			step.Error = err.Error()
			return ctx.Err()
		}
		step.Delivered, step.P99, step.FrameCPU, step.LoadCores = got.Share, got.Latency.P99, got.FrameCPU, got.Self.Share()
		if got.Relay != nil {
			step.RelayCores = got.Relay.Share()
		}
		return nil
	})
	return step, err
}

// Table is the report in Markdown.
func (r *CapacityReport) Table() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s on %s\n\n%s.\n\n", r.Date.Format("2006-01-02"), r.Machine.Host, r.Machine)
	for _, s := range r.Relays {
		fmt.Fprintf(&b, "- %s\n", s.Relay)
	}
	fmt.Fprintf(&b, "\n## Viewers of %s without loss, %s over %s\n\n", r.Load.Name, r.Protocol, r.Scheme)
	fmt.Fprintf(&b, "| relay | viewers | in comparison, %s serves | limit |\n|---|---|---|---|\n", r.Relays[0].Relay.Name)
	for i, s := range r.Relays {
		viewers, times := s.Viewers().format("%.0f"), ""
		if s.Viewers().Median == 0 {
			viewers = "unknown"
		}
		if i > 0 {
			times = timesAsMany(r.Relays[0], s)
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", s.Relay.Name, viewers, times, s.Limit())
	}
	return b.String()
}

// timesAsMany compares the viewers of two relays, rounded down. It is empty if the other relay may serve more than was found.
func timesAsMany(first, other Staircase) string {
	if !other.found() || first.Viewers().Median == 0 {
		return ""
	}
	times := fmt.Sprintf("%.2f times as many", math.Floor(100*first.Viewers().Median/other.Viewers().Median)/100)
	if !first.found() {
		return "at least " + times
	}
	return times
}

// Write stores the report as DATE-HOST-capacity.json and .md in a folder, and returns the path of the first.
func (r *CapacityReport) Write(dir string) (string, error) {
	return writeResult(dir, resultName(r.Date, r.Machine.Host)+"-capacity", r, map[string][]byte{".md": []byte(r.Table())})
}
