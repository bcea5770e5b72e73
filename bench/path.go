package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// PathConfig is a live stream to viewers behind bad paths.
type PathConfig struct {
	// Relays are started and measured side by side. Without any, that at URL is.
	Relays []Relay
	URL    string
	// Scheme chooses the transport to relays that are started: "moqt" or "https".
	Scheme string
	// Protocol is that of FanoutConfig.
	Protocol string
	// Rows and RTTs span the table: each row is measured with each round trip.
	Rows []PathRow
	RTTs []time.Duration
	// Burst is how many packets are lost in a row, on average. Zero: as chance has it.
	Burst float64
	// Bottleneck is the path's rate in Mbit/s, for everything on it. Zero: no bound.
	Bottleneck float64
	// Queue is how many bytes may wait for it.
	Queue int
	// Then, if not 0, is the bottleneck's rate from the middle of each measurement on.
	Then float64
	// Beside is the number of greedy downloads through the same bottleneck.
	Beside int
	// Window is measured, after frames have flowed for Warmup.
	Warmup, Window time.Duration
	// AtOnce is how many measurements may run at the same time, where the machine bears it.
	AtOnce int
	// Progress gets a line for each measurement; nil discards them.
	Progress io.Writer
}

// PathRow is a stream, and how much of it the path loses.
type PathRow struct {
	Mbits float64 `json:"stream_mbits"` // payload of the stream, in Mbit/s
	Loss  float64 `json:"loss"`         // share of the packets towards the viewer
}

// PathRows are the pictures of a phone, of a laptop and of a television, on paths from good to bad.
var PathRows = []PathRow{{1.4, 0.005}, {1.4, 0.02}, {3, 0.005}, {3, 0.02}, {6, 0.001}, {6, 0.01}, {6, 0.05}}

// minQueue is the size of the largest packet on Ethernet, in bytes.
const minQueue = 1500

// leastToFind is the shortest window in whose second half a new rate can be found.
const leastToFind = 2 * (keepsFor + 1) * step

// Check says what is wrong with the configuration, or nil.
func (c PathConfig) Check() error {
	switch {
	case len(c.Relays) == 0 && c.URL == "":
		return errors.New("no relay")
	case c.Protocol == "":
		return errors.New("no protocol")
	case len(c.Rows) == 0 || len(c.RTTs) == 0:
		return errors.New("no paths to measure")
	case len(c.Relays) > 0 && !overUDP(c.Scheme):
		return fmt.Errorf("scheme %q: want moqt or https, which run over UDP", c.Scheme)
	case c.Window < time.Second || c.Window > time.Hour:
		return fmt.Errorf("duration of %v: want 1s to 1h", c.Window)
	case c.Warmup < 0 || c.Warmup > time.Hour:
		return fmt.Errorf("warmup of %v: want 0 to 1h", c.Warmup)
	case c.AtOnce < 1 || c.AtOnce > 64:
		return fmt.Errorf("%d measurements at once: want 1 to 64", c.AtOnce)
	case c.Beside < 0 || c.Beside > 64:
		return fmt.Errorf("%d downloads beside the stream: want 0 to 64", c.Beside)
	case c.Bottleneck == 0 && (c.Then != 0 || c.Beside > 0):
		return errors.New("a change of rate and downloads beside the stream need a bottleneck")
	case c.Then > 0 && c.Beside > 0:
		return errors.New("a change of rate cannot be measured beside downloads")
	case c.Then > 0 && c.Window < leastToFind:
		return fmt.Errorf("duration of %v: a change of rate takes at least %v to measure", c.Window, leastToFind)
	}
	if _, err := c.running(); len(c.Relays) == 0 && err != nil {
		return err
	}
	return c.checkPaths()
}

// checkPaths words its errors in the units of the table.
func (c PathConfig) checkPaths() error {
	for _, row := range c.Rows {
		if !(row.Mbits >= 0.1 && row.Mbits <= 1000) {
			return fmt.Errorf("stream of %v Mbit/s: want 0.1 to 1000", row.Mbits)
		}
		if !(row.Loss >= 0 && row.Loss < 1) {
			return fmt.Errorf("loss of %.6g %%: want 0 or more and below 100", 100*row.Loss)
		}
	}
	for _, rtt := range c.RTTs {
		if rtt < 0 || rtt > 2*time.Minute {
			return fmt.Errorf("round trip of %v: want 0 to 2m", rtt)
		}
	}
	for _, mbits := range []float64{c.Bottleneck, c.Then} {
		if !(mbits >= 0 && mbits <= 8e6) {
			return fmt.Errorf("bottleneck of %v Mbit/s: want 0 to 8000000", mbits)
		}
	}
	switch {
	case !(c.Burst >= 0 && c.Burst <= 1e6):
		return fmt.Errorf("burst of %v packets: want 0 to 1000000", c.Burst)
	case c.Queue < 0 || c.Bottleneck > 0 && c.Queue < minQueue:
		return fmt.Errorf("queue of %d bytes: want at least %d, which is one packet", c.Queue, minQueue)
	}
	return nil
}

func overUDP(scheme string) bool { return scheme == "moqt" || scheme == "moql" || scheme == "https" }

// running is the relay at URL. Errors do not show that, since it may hold a token.
func (c PathConfig) running() (*url.URL, error) {
	u, err := transport.ParseURL(c.URL)
	if err != nil {
		return nil, fmt.Errorf("the relay's URL: %w", err)
	}
	if !overUDP(u.Scheme) {
		return nil, fmt.Errorf("the relay's URL begins with %s://: want moqt:// or https://, which run over UDP", u.Scheme)
	}
	if u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), "443")
	}
	return u, nil
}

// shape is the way towards the viewer.
func (c PathConfig) shape(row PathRow, rtt time.Duration) netpath.Shape {
	return netpath.Shape{Delay: rtt / 2, Loss: row.Loss, Burst: c.Burst, Rate: bytesPerSecond(c.Bottleneck), Queue: c.Queue}
}

func bytesPerSecond(mbits float64) float64 { return mbits * 1e6 / 8 }

// BadPaths measures all relays on all paths. On an error the report, unless nil, holds what was
// measured all the same: one that fails does not end the others.
func BadPaths(ctx context.Context, cfg PathConfig) (*PathReport, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if cfg.Progress == nil {
		cfg.Progress = io.Discard
	}
	if len(cfg.Relays) == 0 {
		u, _ := cfg.running() // Check has looked
		cfg.Scheme = u.Scheme
		p := &paths{cfg: cfg, urls: []*url.URL{u}, report: newPathReport(ctx, cfg)}
		return p.report, p.run(ctx)
	}
	p := &paths{cfg: cfg, report: newPathReport(ctx, cfg)}
	dir, err := os.MkdirTemp("", "moqmesh-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	for _, r := range cfg.Relays {
		run, err := r.start(ctx, dir, "")
		if err != nil {
			return nil, err
		}
		defer run.stop()
		p.urls = append(p.urls, &url.URL{Scheme: cfg.Scheme, Host: run.addr, Path: "/"})
	}
	return p.report, p.run(ctx)
}

// paths are measurements under way.
type paths struct {
	cfg    PathConfig
	urls   []*url.URL // of the relays
	report *PathReport
}

// cleanWindow is how long a clean path is measured.
const cleanWindow = 5 * time.Second

// maxCleanP95 is the 95th percentile over a clean path up to which the machine is quick enough.
const maxCleanP95 = 20 * time.Millisecond

// run measures a clean path, then the others.
func (p *paths) run(ctx context.Context) error {
	for p.report.AtOnce = p.cfg.AtOnce; ; p.report.AtOnce /= 2 {
		if err := p.clean(ctx); err != nil {
			return cmp.Or(context.Cause(ctx), fmt.Errorf("a clean path: %w", err))
		}
		if p.report.AtOnce == 1 || p.report.keptUp() {
			break
		}
		fmt.Fprintf(p.cfg.Progress, "the machine is too slow for %d at once\n", p.report.AtOnce)
	}
	var all []PathMeasurement
	for r, row := range p.cfg.Rows {
		for c, rtt := range p.cfg.RTTs {
			seed := uint64(r*len(p.cfg.RTTs) + c)
			for i := range p.urls {
				all = append(all, PathMeasurement{Relay: p.report.Relays[i].Name, PathRow: row, RTT: rtt, relay: i, seed: seed})
			}
		}
	}
	err := p.each(ctx, all, func(ctx context.Context, m *PathMeasurement) error {
		return p.measure(ctx, m, p.cfg.shape(m.PathRow, m.RTT))
	})
	p.report.Measurements = all
	return err
}

// clean measures what the machine itself does to the widest stream, as often at once as the rest is
// measured.
func (p *paths) clean(ctx context.Context) error {
	widest := PathRow{}
	for _, row := range p.cfg.Rows {
		widest.Mbits = max(widest.Mbits, row.Mbits)
	}
	var all []PathMeasurement
	for i := range p.urls {
		for range p.report.AtOnce {
			all = append(all, PathMeasurement{Relay: p.report.Relays[i].Name, PathRow: widest, relay: i})
		}
	}
	quick := *p
	quick.cfg.Window, quick.cfg.Warmup = min(p.cfg.Window, cleanWindow), min(p.cfg.Warmup, time.Second)
	quick.cfg.Bottleneck, quick.cfg.Then, quick.cfg.Beside = 0, 0, 0
	p.report.Clean = all
	return quick.each(ctx, all, func(ctx context.Context, m *PathMeasurement) error {
		return quick.measure(ctx, m, netpath.Shape{})
	})
}

// each runs all measurements, some at once. Those that fail do not stop the others.
func (p *paths) each(ctx context.Context, all []PathMeasurement, measure func(context.Context, *PathMeasurement) error) error {
	var g errgroup.Group
	g.SetLimit(p.report.AtOnce)
	var printing sync.Mutex
	failed := make([]error, len(all))
	for i := range all {
		m := &all[i]
		g.Go(func() error {
			err := ctx.Err()
			if err == nil {
				err = measure(ctx, m)
			}
			if err != nil && ctx.Err() != nil {
				m.Error = notMeasured
				return nil
			}
			if err != nil {
				m.Error = err.Error()
				failed[i] = fmt.Errorf("%s: %w", m.name(), err)
			}
			printing.Lock()
			defer printing.Unlock()
			fmt.Fprintln(p.cfg.Progress, m)
			return nil
		})
	}
	g.Wait()
	return cmp.Or(context.Cause(ctx), errors.Join(failed...))
}
