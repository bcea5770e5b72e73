package bbr

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// scenario is our sender on a path, alone or with competitors. Rates are in Mbit/s.
type scenario struct {
	link          float64 // 0: no bottleneck
	rtt, queue    time.Duration
	loss          float64
	jitter, batch time.Duration
	mark          time.Duration // packets that wait longer get an ECN mark

	sender   string  // a competitor in our place, for comparison
	disabled uint32  // detectors
	stream   float64 // 0: a bulk transfer
	even     bool    // no key frames, as in audio

	rival      string  // reno, cubic, bbr, or ours
	rivals     int     // how many, 300 ms apart; at least one
	rivalRate  float64 // 0: downloads
	rivalUntil time.Duration

	// At changeAt the path gets this rate, or this round trip.
	newLink float64
	newRTT  time.Duration

	from, to time.Duration // when it is measured
}

const changeAt = 5 * time.Second

// metric is something that is measured for our sender.
type metric int

const (
	goodput   metric = iota // % of what the stream and the link allow
	queueWait               // mean wait at the bottleneck in ms
	lossRate                // % of our packets
	onTime                  // % of the frames that arrived within 500 ms
	p95                     // latency of frames in ms; a minute if they never arrive
	linkShare               // % of what we and the competitors received
	estimated               // mean of Sender.Estimate, in % of the link
	metrics
)

func (m metric) String() string {
	return [...]string{"goodput %", "queue ms", "loss %", "on time %", "p95 ms", "share %", "estimate %"}[m]
}

type outcome [metrics]float64

func (o outcome) String() (s string) {
	for m, value := range o {
		s += fmt.Sprintf("%v %.1f; ", metric(m), value)
	}
	return s
}

// summary has the mean of each metric over some seeds, and its extremes.
type summary struct{ mean, lowest, highest outcome }

// run simulates the scenario with n seeds.
func (c scenario) run(first uint64, n int) (s summary) {
	for i := range n {
		o := c.simulate(first + uint64(i))
		if i == 0 {
			s.lowest, s.highest = o, o
		}
		for m, value := range o {
			s.mean[m] += value / float64(n)
			s.lowest[m], s.highest[m] = min(s.lowest[m], value), max(s.highest[m], value)
		}
	}
	return s
}

// simulate runs the scenario once. The seed decides the losses, the jitter and when things begin, and moves the round
// trip, the queue and all rates by up to a tenth, so that no run is on a path that the controller was tuned for. With
// an even seed a single competitor starts first.
func (c scenario) simulate(seed uint64) outcome {
	r := rand.New(rand.NewPCG(seed, 31))
	vary := func(d time.Duration) time.Duration { return time.Duration(float64(d) * (0.9 + 0.2*r.Float64())) }
	scale, rtt, queue := 0.9+0.2*r.Float64(), vary(c.rtt), vary(c.queue)
	if c.link == 0 { // as in the table of lossy networks
		scale, rtt = 1, c.rtt
	}
	late := time.Duration(r.Int64N(int64(2 * time.Second)))
	p := newPath(rtt, scale*c.link, queue, c.loss)
	p.rand, p.jitter, p.batch, p.mark = r, max(c.jitter, ms), c.batch, c.mark
	p.wander()
	p.watch()

	start := func(with controller, at time.Duration, mbit float64) *flow {
		if s, ok := with.(*Sender); ok {
			s.disabled = c.disabled
		}
		if mbit == 0 {
			return greedy(p, with, at)
		}
		f, key := newFlow(p, with), 4.0
		if c.even {
			key = 1
		}
		p.after(at, func() { f.stream(scale*mbit, key, time.Hour) })
		return f
	}
	var rivals []*flow
	oursAt, rivalAt := time.Duration(0), time.Second+late
	if c.rival != "" && c.rivals == 0 && seed%2 == 0 {
		oursAt, rivalAt = rivalAt, oursAt
	}
	f := start(newController(c.sender, oursAt, rtt, r), oursAt, c.stream)
	for i := 0; c.rival != "" && i < max(1, c.rivals); i++ {
		at := rivalAt + time.Duration(i)*300*ms
		g := start(newController(c.rival, at, rtt, r), at, c.rivalRate)
		if rivals = append(rivals, g); c.rivalUntil > 0 {
			p.after(c.rivalUntil+late, func() { g.greedy = false })
		}
	}
	p.after(changeAt+late, func() {
		if c.newLink > 0 {
			p.rate = scale * c.newLink * 1e6 / 8
			p.queue = max(3*packet, int(p.rate*queue.Seconds()))
		}
		if c.newRTT > 0 {
			p.oneWay = vary(c.newRTT) / 2
		}
	})
	p.run(c.from + late)
	return measure(p, f, rivals, c.to-c.from, scale*c.stream)
}

func newController(kind string, now, rtt time.Duration, r *rand.Rand) controller {
	switch kind {
	case "reno":
		return newReno()
	case "cubic":
		return newCubic()
	case "bbr":
		return newBBRv1(r)
	}
	return New(now, packet, rtt)
}

// measure simulates for d, in which f sends a stream of mbit, or as much as it can.
func measure(p *path, f *flow, rivals []*flow, d time.Duration, mbit float64) (o outcome) {
	const samples = 100
	sent, lost, first := f.next, f.lost, len(f.frames)
	flows := append([]*flow{f}, rivals...)
	var ours, all float64
	p.meanQueue()
	for range samples {
		rates := over(p, d/samples, flows...)
		ours += rates[0] / samples
		for _, rate := range rates {
			all += rate / samples
		}
		if s, ok := f.c.(*Sender); ok && p.rate > 0 {
			o[estimated] += 100 * float64(s.Estimate()) / p.rate / samples
		}
	}
	possible := p.rate * 8 / 1e6
	if possible == 0 || mbit > 0 && mbit < possible {
		possible = mbit
	}
	o[goodput], o[linkShare] = 100*ours/possible, 100*ours/all
	o[queueWait], o[lossRate] = 1000*p.meanQueue().Seconds(), 100*float64(f.lost-lost)/float64(max(1, f.next-sent))
	if last := len(f.frames); last > first {
		p.run(p.now + 3*time.Second) // for the last frames to arrive
		f.frames = f.frames[first:last]
		late := f.latencies()
		o[onTime], o[p95] = 100*inTime(late, 500*ms), 1000*late[len(late)*95/100].Seconds()
	}
	return o
}
