package joins

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
)

var rule = admission.Rule{Busy: 0.85, BusyFor: 2 * time.Second, Clear: 0.70, ClearFor: 10 * time.Second}

const (
	step     = 10 * time.Millisecond
	joinTime = 150 * time.Millisecond // from a handshake to its request for a place
)

// model is a relay whose CPUs work off what viewers, handshakes and refusals cost.
type model struct {
	cpus     float64
	joinCost time.Duration
	viewer   float64 // the share of a CPU that one takes
	bytes    uint64  // sent to one in a second
	obeys    bool    // clients return when they are told to; otherwise after up to 5 s, like browsers

	random  *rand.Rand
	start   time.Time
	usage   admission.Usage
	load    admission.Load
	gate    admission.Gate
	pacer   Pacer
	clients clients

	viewers  int
	backlog  time.Duration // of work
	delay    time.Duration // the longest that work had to wait
	busy     float64
	verdicts int // changes
}

type client struct {
	at        time.Time
	connected bool
}

type clients []client

func (c clients) Len() int           { return len(c) }
func (c clients) Less(i, j int) bool { return c[i].at.Before(c[j].at) }
func (c clients) Swap(i, j int)      { c[i], c[j] = c[j], c[i] }
func (c *clients) Push(x any)        { *c = append(*c, x.(client)) }
func (c *clients) Pop() any {
	last := (*c)[len(*c)-1]
	*c = (*c)[:len(*c)-1]
	return last
}

// begin lets the relay settle with the viewers that it has. Then a crowd arrives within a second.
func (m *model) begin(seed uint64, crowd int) {
	m.random = rand.New(rand.NewPCG(seed, 0))
	m.usage.At, m.usage.CPUs = time.Unix(1e9, 0), m.cpus
	m.run(3*time.Second, nil)
	m.start = m.usage.At
	for range crowd {
		m.comeBack(time.Second, 0)
	}
}

// comeBack has a client arrive after wait and a random part of spread.
func (m *model) comeBack(spread, wait time.Duration) {
	heap.Push(&m.clients, client{at: m.usage.At.Add(wait + scale(spread, m.random.Float64()))})
}

// run lets time pass, until done if that is not nil.
func (m *model) run(d time.Duration, done func() bool) {
	for i := 1; i <= int(d/step) && (done == nil || !done()); i++ {
		m.usage.At = m.usage.At.Add(step)
		for len(m.clients) > 0 && !m.clients[0].at.After(m.usage.At) {
			m.arrive(heap.Pop(&m.clients).(client))
		}
		m.backlog += scale(step, m.viewer*float64(m.viewers)*(0.7+0.6*m.random.Float64()))
		done := min(m.backlog, scale(step, m.cpus))
		m.backlog, m.usage.Used = m.backlog-done, m.usage.Used+done
		m.usage.Sent += uint64(m.viewers) * m.bytes / uint64(time.Second/step)
		m.delay = max(m.delay, scale(m.backlog, 1/m.cpus))
		if i%10 == 0 {
			m.observe()
		}
	}
}

func (m *model) arrive(c client) {
	now := m.usage.At
	switch {
	case c.connected && !m.gate.Saturated() && m.pacer.Seat(now, m.viewers):
		m.viewers++
	case c.connected:
		m.comeBack(time.Second, 2*time.Second)
	case m.pacer.Handshake(now):
		m.backlog += m.joinCost
		heap.Push(&m.clients, client{now.Add(joinTime), true})
	default:
		m.backlog += m.joinCost / 25
		if wait := m.pacer.Wait(now); m.obeys {
			m.comeBack(wait/10, wait)
		} else {
			m.comeBack(4*time.Second, time.Second)
		}
	}
}

func (m *model) observe() {
	var cause admission.Cause
	m.busy, cause = m.load.Observe(m.usage)
	if m.gate.Observe(m.usage.At, m.busy, rule) {
		m.verdicts++
	}
	m.pacer.Observe(Reading{Usage: m.usage, Busy: m.busy, Cause: cause, Rule: rule, Saturated: m.gate.Saturated(), Viewers: m.viewers})
}

// each runs a test for joins that cost less and more than assumed, on few and many CPUs, with both kinds of clients.
func each(t *testing.T, test func(t *testing.T, m *model, seed uint64)) {
	t.Helper()
	seed := uint64(0)
	for _, cpus := range []float64{1, 4} {
		for _, cost := range []time.Duration{700 * time.Microsecond, 2 * time.Millisecond, 4 * time.Millisecond} {
			for _, obeys := range []bool{true, false} {
				seed++
				t.Run(fmt.Sprint(cpus, " CPUs, ", cost, ", obeys ", obeys), func(t *testing.T) {
					test(t, &model{cpus: cpus, joinCost: cost, obeys: obeys}, seed)
				})
			}
		}
	}
}

func TestStormGetsInWithoutSaturating(t *testing.T) {
	each(t, func(t *testing.T, m *model, seed uint64) {
		crowd := 5000 * int(m.cpus)
		m.viewer, m.viewers = 60e-6, 200
		m.begin(seed, crowd)
		m.run(5*time.Minute, func() bool { return m.viewers == 200+crowd })
		// With all of its CPUs and no viewers to serve, the relay would need this long.
		took, least := m.usage.At.Sub(m.start), 5000*max(m.joinCost, joinCost)
		t.Logf("%v, delay %v", took, m.delay)
		if took > 2*least+10*time.Second || m.verdicts > 0 || m.delay > 350*time.Millisecond {
			t.Errorf("%d viewers after %v, %d verdicts; work waited up to %v", m.viewers, took, m.verdicts, m.delay)
		}
	})
}

func TestTwiceItsCapacityFillsTheRelay(t *testing.T) {
	for _, perCPU := range []float64{60, 150, 1000} {
		t.Run(fmt.Sprint(perCPU), func(t *testing.T) {
			each(t, func(t *testing.T, m *model, seed uint64) {
				capacity := perCPU * m.cpus
				m.viewer = 1 / perCPU
				m.begin(seed, int(2*capacity))
				m.run(time.Minute, nil)
				share := float64(m.viewers) / capacity
				t.Logf("%.2f of its capacity, busy %.2f, delay %v", share, m.busy, m.delay)
				if share < 0.72 || share > 0.92 || m.verdicts != 1 || m.delay > 350*time.Millisecond {
					t.Errorf("%.2f of its capacity, %d verdicts; work waited up to %v", share, m.verdicts, m.delay)
				}

				// Half of the viewers leave. The crowd that still knocks does not keep the relay saturated.
				m.viewers /= 2
				m.run(13*time.Second, func() bool { return !m.gate.Saturated() })
				if m.gate.Saturated() {
					t.Errorf("still saturated with half of its viewers: busy %.2f", m.busy)
				}
			})
		})
	}
}

func TestCrowdStopsAtTheBandwidth(t *testing.T) {
	m := &model{cpus: 1, joinCost: joinCost, viewer: 1e-4, bytes: 1000, obeys: true}
	m.usage.MaxSend = 500 * m.bytes
	m.begin(1, 5000)
	m.run(time.Minute, nil)
	if m.viewers < 490 || m.viewers > 520 {
		t.Errorf("%d viewers where 500 fit", m.viewers)
	}
}

// An estimate from viewers that waited for a broadcast does not hold once it has begun.
func TestEstimateFollowsTheCostOfViewers(t *testing.T) {
	m := &model{cpus: 1, joinCost: joinCost, viewer: 1e-5, viewers: 100, obeys: true}
	m.begin(1, 0)
	m.viewer = 1.0 / 150
	m.begin(2, 300)
	m.run(time.Minute, nil)
	if m.viewers < 110 || m.viewers > 138 {
		t.Errorf("%d viewers where 150 take all of the CPU", m.viewers)
	}
}

func TestRefusedClientsAreQueued(t *testing.T) {
	var p Pacer
	now := time.Unix(1e9, 0)
	p.Observe(Reading{Usage: admission.Usage{At: now, CPUs: 2}, Cause: admission.CPU, Rule: rule})
	var waits []time.Duration
	for range 20_000 {
		waits = append(waits, p.Wait(now))
	}
	if waits[0] != minWait || waits[1000] != minWait+time.Second || waits[19_999] != maxWait {
		t.Errorf("waits of %v, %v and %v", waits[0], waits[1000], waits[19_999])
	}
	if wait := p.Wait(now.Add(maxWait)); wait != minWait {
		t.Errorf("a wait of %v when the queue has passed", wait)
	}
}

func TestNoPaceWithoutAThreshold(t *testing.T) {
	var p Pacer
	now := time.Unix(1e9, 0)
	p.Observe(Reading{Usage: admission.Usage{At: now, CPUs: 1}, Busy: 1, Cause: admission.Waiting, Rule: admission.Rule{Busy: 1}})
	for i := range 1000 {
		if !p.Handshake(now) || !p.Seat(now, i) {
			t.Fatalf("client %d is refused", i)
		}
	}
}
