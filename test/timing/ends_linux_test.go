//go:build timing

package timing

import (
	"fmt"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestEndsAreCheap ends 100 broadcasts in a full mesh of real relays that share one core, or two: first their
// publisher leaves, then their relay is killed. Each is compared with announcing them.
func TestEndsAreCheap(t *testing.T) {
	testtool.LongOnly(t) // internal/route counts the messages in a suite
	for _, size := range []int{30, 50} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			m := startFullMesh(t, size)
			origin, others := m.Sorted()[0], m.Sorted()[1:]
			const broadcasts = 100
			var leave func()
			publish := func() {
				var publisher *moq.Origin
				publisher, leave = testrelay.Connect(t, origin.Relay, lite.RolePublisher)
				testrelay.PublishMany(t, publisher, broadcasts, "video", moq.TrackInfo{})
			}
			meter := newMeshMeter(t, others)
			start := meter.costOf(t, broadcasts, publish)
			start.compare(t, "the end", meter.costOf(t, 0, leave))
			meter.costOf(t, broadcasts, publish)
			start.compare(t, "the death of the relay", meter.costOf(t, 0, func() { origin.Kill(t) }))
		})
	}
}

func startFullMesh(t *testing.T, size int) testrelay.Mesh {
	plans := map[string]testrelay.Plan{}
	var earlier []string
	for i := range size {
		name := fmt.Sprintf("r%02d", i)
		plans[name], earlier = testrelay.Plan{Dials: earlier}, append(earlier[:i:i], name)
	}
	m := testrelay.StartMesh(t, plans)
	testproc.EventuallyWithin(t, 2*time.Minute, "all links are up", func() error {
		for _, r := range m.Sorted() {
			if n := r.Figure(t, `links{direction="outbound",state="connected"}`); int(n) < len(r.Plan.Dials) {
				return fmt.Errorf("%s has %.0f", r.Name, n)
			}
		}
		return nil
	})
	cores := "0"
	if size > 30 { // 50 idle relays already take two thirds of a core
		cores = "0,1"
	}
	for _, r := range m {
		testproc.Run(t, "taskset", exec.Command("taskset", "-a", "-p", "-c", cores, strconv.Itoa(r.Process.PID())))
	}
	return m
}

// meshMeter measures what relays spend beyond keeping their links alive.
type meshMeter struct {
	relays []*testrelay.Node
	idle   float64 // in CPUs
}

// meshCost is what they have spent together.
type meshCost struct {
	cpu   time.Duration
	bytes float64 // of announcements and withdrawals
}

func newMeshMeter(t *testing.T, relays []*testrelay.Node) *meshMeter {
	m := &meshMeter{relays: relays}
	m.load(t) // the handshakes leave garbage to collect
	m.idle = m.load(t)
	return m
}

func (m *meshMeter) cpu(t *testing.T) (sum time.Duration) {
	for _, r := range m.relays {
		p, err := proc.ReadProcess(r.Process.PID())
		if err != nil {
			t.Fatal(err)
		}
		sum += p.CPU
	}
	return sum
}

// load measures for as long as it takes every link to send a keep-alive.
func (m *meshMeter) load(t *testing.T) float64 {
	const period = 3 * time.Second
	before := m.cpu(t)
	time.Sleep(period)
	return (m.cpu(t) - before).Seconds() / period.Seconds()
}

func (m *meshMeter) bytes(t *testing.T) (sum float64) {
	for _, r := range m.relays {
		sum += r.Figure(t, `control_tx_bytes_total{class="announce",tier=""}`)
	}
	return sum
}

// costOf runs change, and waits until each relay has a number of broadcasts and the mesh is quiet.
func (m *meshMeter) costOf(t *testing.T, broadcasts float64, change func()) meshCost {
	t.Helper()
	const timeout, quiet = 6 * time.Minute, 0.1
	bytes, cpu, began := m.bytes(t), m.cpu(t), time.Now()
	change()
	for _, r := range m.relays {
		for r.Figure(t, "broadcasts") != broadcasts || r == m.relays[0] && m.load(t) > m.idle+quiet {
			if time.Since(began) > timeout {
				t.Fatalf("after %v, %s has %.0f broadcasts or the mesh is still busy", timeout, r.Name, r.Figure(t, "broadcasts"))
			}
			m.load(t) // asking more often would add to the cost
		}
	}
	idle := time.Duration(m.idle * float64(time.Since(began)))
	return meshCost{cpu: m.cpu(t) - cpu - idle, bytes: m.bytes(t) - bytes}
}

// compare asserts on bytes, which do not depend on the machine, and reports the CPU time.
func (start meshCost) compare(t *testing.T, what string, end meshCost) {
	t.Helper()
	t.Logf("%s takes %.2f times the bytes and %.2f times the CPU time of the start, which took %.0f bytes and %v",
		what, end.bytes/start.bytes, end.cpu.Seconds()/start.cpu.Seconds(), start.bytes, start.cpu.Round(10*time.Millisecond))
	if end.bytes > 2*start.bytes {
		t.Errorf("%s: want at most twice the bytes", what)
	}
}
