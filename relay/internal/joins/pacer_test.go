package joins

import (
	"cmp"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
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
	refusals int     // that cost as much as a join; 0 = 25
	open     bool    // admission is off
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
	queued   int           // clients that wait for their handshake
	backlog  time.Duration // of work
	delay    time.Duration // the longest that work had to wait
	busy     float64
	verdicts int           // changes
	refusing time.Duration // all CPU time for clients that did not get in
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
		for ; m.open && m.queued > 0 && m.backlog < scale(2*step, m.cpus); m.queued-- {
			m.shakeHands()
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
	case c.connected && (m.open || !m.gate.Saturated() && m.pacer.Seat(now, m.viewers)):
		m.backlog += m.joinCost / 2
		m.viewers++
	case c.connected:
		m.backlog += m.joinCost / 2
		m.refusing += m.joinCost
		m.comeBack(time.Second, 2*time.Second)
	case m.open:
		m.queued++
	case m.pacer.Handshake(now):
		m.shakeHands()
	case m.pacer.Queue(m.queued):
		m.queued++
	default:
		cost := m.joinCost / time.Duration(cmp.Or(m.refusals, 25))
		m.backlog += cost
		m.refusing += cost
		if wait := m.pacer.Wait(now); m.obeys {
			m.comeBack(wait/10, wait)
		} else {
			m.comeBack(4*time.Second, time.Second)
		}
	}
}

func (m *model) shakeHands() {
	m.backlog += m.joinCost / 2
	heap.Push(&m.clients, client{m.usage.At.Add(joinTime), true})
}

func (m *model) observe() {
	var cause admission.Cause
	m.busy, cause = m.load.Observe(m.usage)
	if m.gate.Observe(m.usage.At, m.pacer.Lasting(m.busy, cause), rule) {
		m.verdicts++
	}
	m.pacer.Observe(Reading{Usage: m.usage, Busy: m.busy, Cause: cause, Rule: rule, Saturated: m.gate.Saturated(), Viewers: m.viewers})
	for ; !m.open && m.queued > 0 && m.pacer.Turn(); m.queued-- {
		m.shakeHands()
	}
}

// usualJoin is what a join costs on a core of speed 1.
const usualJoin = 2 * time.Millisecond

// each runs a test on few and many cores from a quarter to four times as fast, with both kinds of clients.
func each(t *testing.T, test func(t *testing.T, m *model, seed uint64)) {
	t.Helper()
	seed := uint64(0)
	for _, cpus := range []float64{1, 4} {
		for _, speed := range []float64{0.25, 0.5, 1, 2, 4} {
			for _, obeys := range []bool{true, false} {
				seed++
				t.Run(fmt.Sprint(cpus, " CPUs, speed ", speed, ", obeys ", obeys), func(t *testing.T) {
					test(t, &model{cpus: cpus, joinCost: scale(usualJoin, 1/speed), obeys: obeys}, seed)
				})
			}
		}
	}
}

// crowdThatFits returns 5,000 viewers for each CPU, or fewer if those would take more than a third of it.
func (m *model) crowdThatFits() int { return int(m.cpus * min(5000, 1/(3*m.viewer))) }

// storm lets a crowd arrive, and returns when it is in.
func (m *model) storm(seed uint64) (took time.Duration, crowd int) {
	const watchers = 100
	m.viewer, m.viewers = m.joinCost.Seconds()/40, watchers
	crowd = m.crowdThatFits()
	m.begin(seed, crowd)
	m.run(5*time.Minute, func() bool { return m.viewers == watchers+crowd })
	return m.usage.At.Sub(m.start), crowd
}

func TestStormGetsInWithoutSaturating(t *testing.T) {
	testtool.Slow(t)
	each(t, func(t *testing.T, fresh *model, seed uint64) {
		open := *fresh
		open.open = true
		least, _ := open.storm(seed)
		// Where refusals are expensive, those of the crowd's first second alone can take a second.
		for refusals, bound := range map[int]struct {
			ratio float64
			delay time.Duration
		}{12: {1.9, 800 * time.Millisecond}, 50: {1.7, 350 * time.Millisecond}} {
			m := *fresh
			m.refusals = refusals
			took, crowd := m.storm(seed)
			admitting := time.Duration(crowd) * m.joinCost
			t.Logf("%d refusals for a join: %.2f times as long as without admission, %.2f of the CPU time for refusals, delay %v",
				refusals, took.Seconds()/least.Seconds(), m.refusing.Seconds()/admitting.Seconds(), m.delay)
			const twoRetries = 10 * time.Second // they decide in short storms
			slow := took > max(scale(least, bound.ratio), least+twoRetries)
			if slow || m.refusing > admitting || m.verdicts > 0 || m.delay > bound.delay {
				t.Errorf("%d of %d viewers after %v, %d verdicts", m.viewers, crowd, took, m.verdicts)
			}
		}
	})
}

func TestCostsAreLearnt(t *testing.T) {
	each(t, func(t *testing.T, m *model, seed uint64) {
		m.refusals = 12
		m.viewer, m.viewers = m.joinCost.Seconds()/40, 100
		m.begin(seed, m.crowdThatFits())
		m.run(10*time.Second, nil)
		handshake := m.pacer.costs.handshake().Seconds() / m.joinCost.Seconds()
		refusal := m.pacer.costs.refusal().Seconds() / m.joinCost.Seconds() * float64(m.refusals)
		if max(handshake, 1/handshake, refusal, 1/refusal) > costMargin {
			t.Errorf("it takes a handshake for %.2f times its cost, and a refusal for %.2f times", handshake, refusal)
		}
	})
}

func TestTwiceItsCapacityFillsTheRelay(t *testing.T) {
	testtool.Slow(t)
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
	m := &model{cpus: 1, joinCost: usualJoin, viewer: 1e-4, bytes: 1000, obeys: true}
	m.usage.MaxSend = 500 * m.bytes
	m.begin(1, 5000)
	m.run(time.Minute, nil)
	if m.viewers < 490 || m.viewers > 520 {
		t.Errorf("%d viewers where 500 fit", m.viewers)
	}
}

// An estimate from viewers that waited for a broadcast does not hold once it has begun.
func TestEstimateFollowsTheCostOfViewers(t *testing.T) {
	m := &model{cpus: 1, joinCost: usualJoin, viewer: 1e-5, viewers: 100, obeys: true}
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
