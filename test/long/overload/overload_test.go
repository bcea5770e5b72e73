//go:build long

package overload

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// seatedFor is how long the first viewers are measured.
const seatedFor = 50 * time.Second

// TestOverload sends a relay on one core more viewers than it can serve. It says when it is
// full by its own rule, serves those that it has to the last frame, refuses the rest, and
// takes viewers again by the same rule. All the while it answers its agent and its operator. The machine may be busy with other things: the
// relay's own figures are what it is judged by.
func TestOverload(t *testing.T) {
	if testrelay.Chosen() != "ours" {
		testtool.NotApplicable(t, "other relays take whoever comes")
	}
	testproc.Tool(t, "taskset")
	if runtime.NumCPU() < 2 {
		testtool.Missing(t, "a second CPU", "one is for the relay, one for the load")
	}
	testtiming.PreferUs(t)
	r, internal, admin := startCrowded(t)
	heartbeats := takePulse(t, admin)
	watched := watchOverload(t, internal)
	for watched.last().busy > 0.2 { // with its start
		watched.next(t)
	}

	name := testproc.Unique("crowd")
	seated := load(t, r, "fanout", "--broadcast", name, "--viewers", "40", "--rate", "30", "--frame-size", "1000",
		"--ramp", "8s", "--warmup", "5s", "--duration", seatedFor.String(), "--json")
	for watched.last().sessions < 1+40 { // the publisher and they
		if !seated.Running() {
			t.Fatal("the first viewers did not get in")
		}
		watched.next(t)
	}
	fill(t, r, name, watched, seated)

	before := watched.last()
	late := load(t, r, "hold", "--watch", name, "--sessions", "5")
	testproc.Eventually(t, "refusals", func() error {
		if watched.last().refused < before.refused+5 {
			return fmt.Errorf("%v refusals counted", watched.last().refused)
		}
		return nil
	})
	late.Stop()

	seated.Succeed(t)
	var got struct {
		Share  float64 `json:"delivered_share"`
		Others float64 `json:"others_cores"`
	}
	if err := json.Unmarshal(seated.out.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	t.Logf("seated viewers got %.4f %% of their frames, while others used %.2f cores", 100*got.Share, got.Others)
	if got.Share < 0.999 {
		t.Errorf("seated viewers got %.4f %% of their frames, want 99.9 %%", 100*got.Share)
	}
	for watched.last().saturated {
		watched.next(t)
	}
	if end := watched.last(); end.dropped != end.refused+end.crowded { // those might have come to publish, until they read
		t.Errorf("the relay closed %v sessions and refused %v viewers", end.dropped, end.refused+end.crowded)
	}
	watched.check(t)
	heartbeats.check(t)
}

// fill sends viewers until the relay says that it is full: many at first, then no more at a
// time than it takes in one, each with the time to show in its figure.
func fill(t *testing.T, r *testrelay.Relay, name string, watched *overload, seated *loader) {
	t.Helper()
	total := 0
	for settled := time.Now(); !watched.last().saturated; watched.next(t) {
		now := watched.last()
		if !seated.Running() {
			t.Fatalf("%d more viewers did not fill the relay: busy %.2f", total, now.busy)
		}
		if now.busy > 0.85 || now.asked.Before(settled) {
			continue
		}
		viewers := max(10, total/12) // a share, so that the time to fill hardly depends on what a viewer costs
		if now.busy < 0.3 {
			viewers = 60
		}
		load(t, r, "hold", "--watch", name, "--sessions", strconv.Itoa(viewers), "--ramp", "1s")
		total += viewers
		settled = time.Now().Add(2 * time.Second)
	}
	t.Logf("full with %d more viewers at most", total)
}

// startCrowded starts a relay on the first CPU that judges how busy it is. It collects its
// garbage all the time, so that it is the relay that is full first and not the load.
func startCrowded(t *testing.T) (r *testrelay.Relay, internal, admin string) {
	t.Helper()
	c := testrelay.Config{Addr: testproc.FreeAddr(t)}
	internal, admin = testproc.FreeAddr(t), testproc.FreeAddr(t)
	file := filepath.Join(t.TempDir(), "relay.toml")
	text := testrelay.NewerConfig(c) + fmt.Sprintf("[internal]\nlisten = %q\n[admin]\nlisten = %q\nkey_file = %q\n", internal, admin, file+".key")
	if err := errors.Join(os.WriteFile(file, []byte(text), 0o600), os.WriteFile(file+".key", []byte(adminKey), 0o600)); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("taskset", "-c", "0", testproc.Program(t, "moqmesh-relay"), file)
	cmd.Env = append(os.Environ(), "GOGC=5")
	r = &testrelay.Relay{Kind: testrelay.Kinds["ours"], Addr: c.Addr, Process: testproc.Start(t, "relay", cmd)}
	r.AwaitReady(t)
	return r, internal, admin
}

// loader is a load on the second CPU.
type loader struct {
	*testproc.Process
	out *bytes.Buffer // valid once it has exited
}

func load(t *testing.T, r *testrelay.Relay, kind string, args ...string) *loader {
	t.Helper()
	all := append([]string{"-c", "1", testproc.Program(t, "moqmesh"), "bench", kind, r.URL("http")}, args...)
	cmd, out := exec.Command("taskset", all...), new(bytes.Buffer)
	cmd.Stdout = out
	return &loader{Process: testproc.Start(t, kind, cmd), out: out}
}

// reading is what the relay said of itself at some time from asked to answered.
type reading struct {
	asked, answered time.Time
	busy            float64
	saturated       bool
	refused         float64 // viewers, by a full relay
	crowded         float64 // viewers, who came too many at a time
	sessions        float64
	dropped         float64 // sessions that it closed
}

// overload follows a relay's own figures.
type overload struct {
	mu       sync.Mutex
	readings []reading
	fresh    chan struct{} // one token for each reading that nobody waited for

	unanswered atomic.Int64 // requests
}

func watchOverload(t *testing.T, addr string) *overload {
	o := &overload{fresh: make(chan struct{}, 1)}
	relay := &testrelay.Relay{Addr: addr}
	stop, done := make(chan struct{}), make(chan struct{})
	t.Cleanup(func() { close(stop); <-done })
	go func() {
		defer close(done)
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-stop:
				return
			case <-tick.C:
			}
			asked := time.Now()
			text, err := relay.Get("/metrics")
			if err != nil {
				o.unanswered.Add(1)
				continue
			}
			o.add(reading{
				asked: asked, answered: time.Now(), busy: value(text, "busy"), saturated: value(text, "saturated") == 1,
				refused:  value(text, `sessions_refused_total{reason="full"}`),
				crowded:  value(text, `sessions_refused_total{reason="crowd"}`),
				dropped:  value(text, `sessions_ended_total{reason="closed_here",tier=""}`),
				sessions: value(text, `sessions{transport="webtransport"}`),
			})
		}
	}()
	o.next(t)
	return o
}

// value reads one series.
func value(text, series string) float64 {
	m := regexp.MustCompile(`(?m)^moqmesh_relay_` + regexp.QuoteMeta(series) + ` (.*)$`).FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	v, _ := strconv.ParseFloat(m[1], 64)
	return v
}

func (o *overload) add(r reading) {
	o.mu.Lock()
	o.readings = append(o.readings, r)
	o.mu.Unlock()
	select {
	case o.fresh <- struct{}{}:
	default:
	}
}

func (o *overload) last() reading {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.readings[len(o.readings)-1]
}

// next waits for another reading.
func (o *overload) next(t *testing.T) {
	t.Helper()
	select {
	case <-o.fresh:
	case <-time.After(testproc.Timeout):
		t.Fatal("the relay does not answer on its internal listener")
	}
}

// check holds each change of the verdict against what the relay said before: busy for 2 s,
// or at ease for 10 s. Only readings that surely fall into that time count.
func (o *overload) check(t *testing.T) {
	t.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if n := o.unanswered.Load(); n > 0 {
		t.Errorf("%d requests for metrics had no answer", n)
	}
	changes := 0
	for i, r := range o.readings {
		if i == 0 || r.saturated == o.readings[i-1].saturated {
			continue
		}
		changes++
		long, fits := 10*time.Second, func(busy float64) bool { return busy < 0.70 }
		if r.saturated {
			long, fits = 2*time.Second, func(busy float64) bool { return busy > 0.85 }
		}
		seen := 0
		for _, b := range o.readings[:i] {
			if b.asked.Before(r.answered.Add(-long)) {
				continue
			}
			seen++
			if !fits(b.busy) {
				t.Errorf("saturated = %v although busy was %.2f %v before", r.saturated, b.busy, r.answered.Sub(b.asked))
			}
		}
		t.Logf("saturated = %v after %d readings that say so", r.saturated, seen)
	}
	if changes < 2 {
		t.Errorf("%d changes of the verdict, want full and at ease again", changes)
	}
}
