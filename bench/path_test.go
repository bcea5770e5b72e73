package bench

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func pathConfig(url string) PathConfig {
	return PathConfig{
		URL: url, Protocol: "moq-lite-05", Rows: []PathRow{{Mbits: 1, Loss: 0.01}}, RTTs: []time.Duration{10 * time.Millisecond},
		Bottleneck: 20, Queue: 64 << 10, Beside: 2, Window: time.Second, AtOnce: 2,
	}
}

// TestBadPaths plays a stream through a relay and a bottleneck that two downloads want as well.
func TestBadPaths(t *testing.T) {
	testtool.Slow(t)
	for scheme, name := range map[string]string{"moqt": "raw QUIC", "https": "WebTransport"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			cfg := pathConfig(scheme + "://" + serve(t) + "/")
			var progress strings.Builder
			cfg.Progress = &progress
			r, err := BadPaths(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			if len(r.Clean) != r.AtOnce || len(r.Measurements) != 1 {
				t.Fatalf("%d clean paths, %d others; want %d and 1", len(r.Clean), len(r.Measurements), r.AtOnce)
			}
			m := r.Measurements[0]
			if m.Frames+m.HeldUp != 30 {
				t.Errorf("measured %+v, want 30 frames", m)
			}
			// A busy machine can hold up every frame, which leaves no median. TestPathLatency in test/timing demands one.
			if m.Frames > 0 && (m.Median < 5*time.Millisecond || m.Median >= longest) {
				t.Errorf("measured %+v, want frames that took longer than the path", m)
			}
			if b := m.Bottleneck; b.Viewer == 0 || len(b.Downloads) != 2 || slices.Min(b.Downloads) == 0 || b.Queue <= 0 {
				t.Errorf("bottleneck %+v, want everybody to get something", b)
			}
			if table := r.Table(); !strings.Contains(table, name) || !strings.Contains(progress.String(), m.latency()) {
				t.Errorf("told %s\n%s", &progress, table)
			}
		})
	}
}

// TestBadPathsRefused: a relay that speaks something else is an error, which stands in the report.
func TestBadPathsRefused(t *testing.T) {
	cfg := pathConfig("moqt://" + serve(t) + "/?jwt=secret")
	cfg.Protocol = "moq-lite-03"
	r, err := BadPaths(t.Context(), cfg)
	if err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("BadPaths = %v, want an error without the token", err)
	}
	if len(r.Clean) != 2 || r.Clean[0].Error == "" {
		t.Errorf("the report has %+v, want an error for each", r.Clean)
	}
}

// An interrupt is no failure of the relay.
func TestInterruptedPaths(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	var progress strings.Builder
	p := paths{cfg: PathConfig{Progress: &progress}, report: samplePaths()}
	err := p.each(ctx, p.report.Measurements, func(context.Context, *PathMeasurement) error {
		interrupt()
		return ctx.Err()
	})
	if table := p.report.Table(); err == nil || progress.Len() > 0 || strings.Contains(table, "failed") || !strings.Contains(table, "| not measured · not measured |") {
		t.Errorf("each = %v, and told %s\n%s", err, &progress, table)
	}
}

// A variable can change what is measured, such as the congestion control.
func TestReportNamesVariables(t *testing.T) {
	about := RelayAbout{Name: "ours", Version: "v1", Variables: settings([]string{"MOQ_TOKEN=secret", "HOME=/", "MOQ_PEERS=bin", "MOQ_LOG_LEVEL=warn"})}
	if got, want := about.String(), "ours: v1, started with MOQ_LOG_LEVEL, MOQ_TOKEN"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestPathConfigErrors(t *testing.T) {
	for name, change := range map[string]func(*PathConfig){
		"no relay":                  func(c *PathConfig) { c.URL = "" },
		"TCP":                       func(c *PathConfig) { c.URL = "wss://localhost/" },
		"no protocol":               func(c *PathConfig) { c.Protocol = "" },
		"no rows":                   func(c *PathConfig) { c.Rows = nil },
		"no stream":                 func(c *PathConfig) { c.Rows = []PathRow{{}} },
		"everything lost":           func(c *PathConfig) { c.Rows = []PathRow{{Mbits: 1, Loss: 1}} },
		"no time":                   func(c *PathConfig) { c.Window = 0 },
		"too short for a change":    func(c *PathConfig) { c.Beside, c.Then = 0, 5 },
		"a change beside downloads": func(c *PathConfig) { c.Then, c.Window = 5, time.Minute },
		"no rate to share":          func(c *PathConfig) { c.Bottleneck = 0 },
		"none at once":              func(c *PathConfig) { c.AtOnce = 0 },
	} {
		cfg := pathConfig("moqt://127.0.0.1:1/")
		if err := cfg.Check(); err != nil {
			t.Fatal(err)
		}
		if change(&cfg); cfg.Check() == nil {
			t.Errorf("%s: Check finds nothing", name)
		}
	}
}

// TestPathConfigErrorsShowWhatWasGiven: percent stay percent, and a round trip is not halved.
func TestPathConfigErrorsShowWhatWasGiven(t *testing.T) {
	for want, change := range map[string]func(*PathConfig){
		"loss of 150 %":      func(c *PathConfig) { c.Rows = []PathRow{{Mbits: 1, Loss: 1.5}} },
		"round trip of -5ms": func(c *PathConfig) { c.RTTs = []time.Duration{-5 * time.Millisecond} },
		"loss of NaN":        func(c *PathConfig) { c.Rows = []PathRow{{Mbits: 1, Loss: math.NaN()}} },
		"loss of 100 %":      func(c *PathConfig) { c.Rows = []PathRow{{Mbits: 1, Loss: 1}} },
		"burst of -1":        func(c *PathConfig) { c.Burst = -1 },
		"bottleneck of -1":   func(c *PathConfig) { c.Bottleneck = -1 },
		"bottleneck of +Inf": func(c *PathConfig) { c.Bottleneck = math.Inf(1) },
		"queue of -1":        func(c *PathConfig) { c.Queue = -1 },
		"duration of 0s":     func(c *PathConfig) { c.Window = 0 },
		"warmup of 2h":       func(c *PathConfig) { c.Warmup = 2 * time.Hour },
		"need a bottleneck":  func(c *PathConfig) { c.Bottleneck = 0 },
		`scheme "ws"`:        func(c *PathConfig) { c.Relays, c.Scheme = []Relay{{Name: "any"}}, "ws" },
	} {
		cfg := pathConfig("moqt://127.0.0.1:1/")
		change(&cfg)
		if err := cfg.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check = %v, want an error with %q", err, want)
		}
	}
}

// TestJudge: frames that were late over a clean path, too, say nothing about the other.
func TestJudge(t *testing.T) {
	const ms = time.Millisecond
	var m PathMeasurement
	m.judge([]time.Duration{80 * ms, 500 * ms, 40 * ms, 900 * ms, longest}, []time.Duration{ms, ms, ms, 51 * ms, ms})
	if m.Frames != 4 || m.HeldUp != 1 || m.Median != 500*ms || m.P95 != longest || m.InTime != 0.75 {
		t.Errorf("judged %+v", m)
	}
	if got, want := m.latency(), "500/never/75*"; got != want {
		t.Errorf("latency %q, want %q", got, want)
	}
	m = PathMeasurement{}
	if m.judge([]time.Duration{ms}, []time.Duration{longest}); m.Error == "" {
		t.Errorf("judged %+v, where the machine stood still", m)
	}
}

// steps are counts of a bottleneck every half second, from what it was offered and had no room for
// in each, in kB.
func steps(each ...[2]int64) (all []counted) {
	c := counted{}
	all = append(all, c)
	for _, s := range each {
		c.at += step
		c.way.Offered += 1000 * s[0]
		c.way.Dropped += 1000 * s[1]
		c.way.Sent += 1000 * min(s[0]-s[1], 500) // the rest waits
		all = append(all, c)
	}
	return all
}

func TestFoundAfter(t *testing.T) {
	good, idle, over := [2]int64{500, 0}, [2]int64{200, 0}, [2]int64{900, 400}
	queued, more := [2]int64{700, 0}, [2]int64{530, 0}
	for name, c := range map[string]struct {
		steps []counted
		after time.Duration
		ok    bool
	}{
		"at once":       {steps(good, good, good, good), 0, true},
		"after a fall":  {steps(over, over, good, good, good, good), time.Second, true},
		"a deep queue":  {steps(queued, queued, queued, good, good, good, good), 3 * step, true},
		"a slow flood":  {steps(more, more, more, more, more, good, good, good, good), 2 * step, true},
		"after a rise":  {steps(idle, good, good, good, good), step, true},
		"not for long":  {steps(good, good, good, over, good, good, good, good), 4 * step, true},
		"never":         {steps(over, idle, over, idle, over, idle), 0, false},
		"no time to it": {steps(good, good, good), 0, false},
	} {
		if after, ok := foundAfter(c.steps, 1e6, 2e6); after != c.after || ok != c.ok {
			t.Errorf("%s: found after %v, %v; want %v, %v", name, after, ok, c.after, c.ok)
		}
	}
}

// TestObserve: a sender that goes on at 4 Mbit/s where only 2 are left, and slows down after a while.
func TestObserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer stop()
		cfg := PathConfig{Bottleneck: 10, Then: 2, Queue: 50_000}
		m := PathMeasurement{PathRow: PathRow{Mbits: 4}}
		load := liveLoad(m.Mbits)
		l := &live{cfg: cfg, load: load, win: load.window(0, 10*time.Second), clock: newClock()}
		p := &udpproxy.Proxy{Down: udpproxy.NewLane(cfg.shape(m.PathRow, 0), 1)}
		l.proxies = append(l.proxies, p)
		go p.Down.Run(ctx)
		time.Sleep(time.Millisecond) // the clock does not begin at its zero
		l.clock.begin()
		changes := (l.load.due(l.win.first) + l.load.due(l.win.end)) / 2
		go func() {
			for l.clock.until(ctx, l.clock.now()+2*time.Millisecond) == nil { // 1,000 bytes each time are 4 Mbit/s
				if now := l.clock.now(); now < changes+2*time.Second || now.Milliseconds()%4 == 0 {
					p.Down.Send(make([]byte, 1000), func([]byte) { p.DownBytes.Add(1000) })
				}
			}
		}()
		if err := l.observe(ctx, &m); err != nil {
			t.Fatal(err)
		}
		b := m.Bottleneck
		if b.Found == nil || *b.Found != 2*time.Second {
			t.Errorf("the new rate was found after %v, want 2s", b.Found)
		}
		if n := len(b.Steps); n != 10 || b.Steps[2].Dropped < 0.4 || b.Steps[9].Dropped > 0 {
			t.Errorf("%d steps: %+v, want 10, of which the first lose half", n, b.Steps)
		}
		if b.Viewer < 2.9 || b.Viewer > 3.1 || b.Dropped == 0 || b.Queue < 0.4 || b.Queue > 0.6 {
			t.Errorf("bottleneck %+v, want 3 Mbit/s on average and the queue full in the second half", b)
		}
	})
}

func TestBetween(t *testing.T) {
	from := counted{bytes: []int64{0, 1000}}
	to := counted{at: 2 * time.Second, bytes: []int64{250_000, 501_000}, way: netpath.Count{Offered: 1000, Dropped: 100, Waited: 5000}}
	if b := between(from, to, 10_000); b.Viewer != 1 || b.Downloads[0] != 2 || b.Queue != 0.25 || b.Dropped != 0.1 {
		t.Errorf("between = %+v", b)
	}
}

func samplePaths() *PathReport {
	after, row := 1500*time.Millisecond, PathRow{Mbits: 6, Loss: 0.001}
	r := &PathReport{
		Date: time.Date(2026, 12, 23, 12, 30, 0, 0, time.UTC), Machine: Machine{Host: "bench1"}, AtOnce: 1, Scheme: "moqt",
		Relays: []RelayAbout{{Name: "ours"}, {Name: "theirs"}}, Rows: []PathRow{row}, RTTs: []time.Duration{20 * time.Millisecond, 80 * time.Millisecond},
		Bottleneck: 10, Then: 2.5, Queue: 65536,
		Clean: []PathMeasurement{{Relay: "ours", Median: time.Millisecond, P95: 90 * time.Millisecond, InTime: 1, Frames: 100}},
	}
	for _, rtt := range r.RTTs {
		r.Measurements = append(r.Measurements,
			PathMeasurement{Relay: "ours", PathRow: row, RTT: rtt, Frames: 900, Median: rtt, P95: 2 * rtt, InTime: 0.9999, Bottleneck: &Bottleneck{Viewer: 5, Queue: 0.5, Found: &after}},
			PathMeasurement{Relay: "theirs", PathRow: row, RTT: rtt, Error: "the relay ended it"})
	}
	return r
}

func TestPathTable(t *testing.T) {
	table := samplePaths().Table()
	for _, want := range []string{
		"| 6 | 0.1 % | 20/40/99.9 · failed | 80/160/99.9 · failed |",
		"| 6 | 0.1 % | 5.0 Mbit/s, queue 50 % · failed | 5.0 Mbit/s, queue 50 % · failed |",
		"| 6 | 0.1 % | 1.5 s · failed | 1.5 s · failed |",
		"Over a clean path: ours 1/90/100. **The machine was busy**",
	} {
		if !strings.Contains(table, want) {
			t.Errorf("no %q in\n%s", want, table)
		}
	}
}

func TestWritePaths(t *testing.T) {
	file, err := samplePaths().Write(t.TempDir())
	if err != nil || filepath.Base(file) != "2026-12-23T1230-bench1-path.json" {
		t.Fatalf("Write = %q, %v", file, err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var back PathReport
	if err := json.Unmarshal(raw, &back); err != nil || len(back.Measurements) != 4 || *back.Measurements[0].Bottleneck.Found != 1500*time.Millisecond {
		t.Errorf("read back %+v, %v", back, err)
	}
}
