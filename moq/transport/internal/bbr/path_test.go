package bbr

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) {
	testtool.TuneForSimulation()
	m.Run()
}

// controller controls a simulated sender: ours, or a competitor.
type controller interface {
	Sent(now time.Duration, number int64, size int)
	Acked(now time.Duration, number int64, size, inFlight int, rtt time.Duration)
	Lost(number int64)
	Marked(packets int)
	CanSend(inFlight int) bool
	Paced(now time.Duration) bool
	Next() time.Duration
	Window() int
}

// path is a bottleneck with a queue, which several flows share.
type path struct {
	rate   float64 // bytes a second; 0 = no limit
	queue  int     // bytes that can wait
	oneWay time.Duration
	loss   float64       // share of packets that are lost at random
	mark   time.Duration // packets that wait longer are marked (ECN); 0 = none is

	jitter time.Duration // maximum delay of packets, in waves of 50 ms; they stay in order
	batch  time.Duration // packets are delivered together this often, as on Wi-Fi
	late   time.Duration
	latest time.Duration // arrival

	stalledUntil time.Duration // the receiver gets no CPU time before then

	clock
	rand    *rand.Rand
	free    time.Duration // when the bottleneck has sent its queue
	dropped int
	filled  float64 // sum of the samples of the queue, in seconds of waiting
	looked  int
}

func newPath(rtt time.Duration, mbit float64, queue time.Duration, loss float64) *path {
	p := &path{rate: mbit * 1e6 / 8, oneWay: rtt / 2, loss: loss, rand: rand.New(rand.NewPCG(1, 2))}
	p.queue = int(p.rate * queue.Seconds())
	return p
}

// waiting returns how long a packet that arrives now waits.
func (p *path) waiting() time.Duration { return max(0, p.free-p.now) }

// carry delivers a packet or loses it.
func (p *path) carry(size int, arrive func()) {
	wait := time.Duration(0)
	if p.rate > 0 {
		wait = p.waiting()
		if wait.Seconds()*p.rate+float64(size) > float64(p.queue) {
			p.dropped++
			return
		}
		wait += time.Duration(float64(size) / p.rate * 1e9)
		p.free = p.now + wait
	}
	if p.rand.Float64() < p.loss {
		return
	}
	if p.jitter > 0 {
		wait += p.late
		wait = max(wait, p.latest-p.oneWay-p.now)
		p.latest = p.now + wait + p.oneWay
	}
	if p.batch > 0 {
		wait += p.batch - (p.now+wait)%p.batch
	}
	if p.now+wait < p.stalledUntil {
		wait = p.stalledUntil - p.now
	}
	p.after(wait+p.oneWay, arrive)
}

// starve makes the receiver wait for up to longest between the moments in which it runs.
func (p *path) starve(longest time.Duration) {
	stall := time.Duration(p.rand.Int64N(int64(longest)))
	p.stalledUntil = p.now + stall
	p.after(stall, func() { p.starve(longest) })
}

// wander changes the delay of packets.
func (p *path) wander() {
	p.late = time.Duration(p.rand.Int64N(int64(p.jitter)))
	p.after(50*time.Millisecond, p.wander)
}

// watch samples the queue every 10 ms.
func (p *path) watch() {
	p.filled += p.waiting().Seconds()
	p.looked++
	p.after(10*time.Millisecond, p.watch)
}

// meanQueue returns how long packets have waited on average since the last call.
func (p *path) meanQueue() time.Duration {
	mean := time.Duration(p.filled / float64(max(1, p.looked)) * 1e9)
	p.filled, p.looked = 0, 0
	return mean
}

const (
	packet   = 1252
	maxAge   = 2 * time.Second
	ackDelay = 25 * time.Millisecond
)

// frame is a video frame in transit.
type frame struct {
	at      time.Duration
	size    int
	unsent  int
	missing int // bytes that have not arrived
	arrived time.Duration
}

type sentPacket struct {
	number int64
	size   int
	at     time.Duration
	frame  *frame
	marked bool
}

// flow sends over a path like a QUIC sender: loss is detected by three later packets or after 9/8
// of a round trip, and a probe is sent if there is no answer.
type flow struct {
	p        *path
	c        controller
	greedy   bool
	frames   []*frame // all
	queue    []*frame // not completely sent
	again    []sentPacket
	out      []sentPacket
	next     int64
	inFlight int
	largest  int64
	srtt     time.Duration
	minRTT   time.Duration
	received int // by the peer
	asleep   time.Duration
	loss     time.Duration // when the timer for loss is due
	probe    timer
	lost     int // packets
	backoff  int

	heard    []int64 // packets that wait for an acknowledgement
	heardAt  time.Duration
	ackTimer timer
}

func newFlow(p *path, c controller) *flow {
	f := &flow{p: p, c: c, largest: -1}
	f.probe, f.ackTimer = timer{clock: &p.clock, do: f.sendProbe}, timer{clock: &p.clock, do: f.ack}
	return f
}

// live sends a video stream of the given bitrate: groups of 15 frames, the first four times as
// large as the others.
func (f *flow) live(mbit float64, until time.Duration) { f.stream(mbit, 4, until) }

// stream is live with a first frame that is key times as large.
func (f *flow) stream(mbit, key float64, until time.Duration) {
	unit := mbit * 1e6 / 8 / 30 * 15 / (14 + key)
	n := 0
	var tick func()
	tick = func() {
		size := int(unit)
		if n%15 == 0 {
			size = int(key * unit)
		}
		n++
		fr := &frame{at: f.p.now, size: size, unsent: size, missing: size}
		f.frames = append(f.frames, fr)
		f.queue = append(f.queue, fr)
		f.send()
		if f.p.now < until {
			f.p.after(time.Second/30, tick)
		}
	}
	tick()
}

// held returns how long the oldest frame has been waiting to be sent.
func (f *flow) held() time.Duration {
	if len(f.queue) == 0 {
		return 0
	}
	return f.p.now - f.queue[0].at
}

func (f *flow) pick() (fr *frame, size int, ok bool) {
	for len(f.again) > 0 {
		s := f.again[0]
		f.again = f.again[1:]
		if s.frame == nil || f.p.now-s.frame.at < maxAge {
			return s.frame, s.size, true
		}
	}
	if f.greedy {
		return nil, packet, true
	}
	for len(f.queue) > 0 {
		fr := f.queue[0]
		if fr.unsent == 0 || f.p.now-fr.at >= maxAge {
			f.queue = f.queue[1:]
			continue
		}
		size := min(packet, fr.unsent)
		fr.unsent -= size
		return fr, size, true
	}
	return nil, 0, false
}

func (f *flow) send() {
	for {
		if f.asleep > f.p.now || !f.c.CanSend(f.inFlight) {
			return
		}
		if !f.c.Paced(f.p.now) {
			at := max(f.c.Next(), f.p.now+50*time.Microsecond)
			f.asleep = at
			f.p.after(at-f.p.now, func() { f.asleep = 0; f.send() })
			return
		}
		fr, size, ok := f.pick()
		if !ok {
			return
		}
		f.put(fr, size)
	}
}

func (f *flow) put(fr *frame, size int) {
	s := sentPacket{f.next, size, f.p.now, fr, f.p.mark > 0 && f.p.waiting() > f.p.mark}
	f.next++
	f.inFlight += size
	f.out = append(f.out, s)
	f.c.Sent(f.p.now, s.number, size)
	number := s.number
	f.p.carry(size, func() { f.arrive(number, size, fr) })
	f.arm()
}

func (f *flow) arrive(number int64, size int, fr *frame) {
	f.received += size
	if fr != nil {
		if fr.missing -= size; fr.missing == 0 {
			fr.arrived = f.p.now
		}
	}
	f.heardAt = f.p.now // RFC 9000 §13.2.5 counts the delay from the newest packet
	if len(f.heard) == 0 {
		f.ackTimer.reset(ackDelay)
	}
	gap := len(f.heard) > 0 && number != f.heard[len(f.heard)-1]+1
	if f.heard = append(f.heard, number); len(f.heard) >= 2 || gap {
		f.ack()
	}
}

func (f *flow) ack() {
	if len(f.heard) == 0 {
		return
	}
	f.ackTimer.stop()
	numbers, delay := f.heard, f.p.now-f.heardAt
	f.heard = make([]int64, 0, 2)
	f.p.after(f.p.oneWay, func() { f.acked(numbers, delay) })
}

func (f *flow) acked(numbers []int64, delay time.Duration) {
	prior := f.inFlight
	latest := time.Duration(0)
	fresh := make([]sentPacket, 0, 2)
	for _, n := range numbers {
		i := slices.IndexFunc(f.out, func(s sentPacket) bool { return s.number == n })
		if i < 0 {
			continue // considered lost
		}
		s := f.out[i]
		copy(f.out[1:], f.out[:i]) // it is among the first
		f.out = f.out[1:]
		fresh = append(fresh, s)
		if n > f.largest {
			f.largest = n
			latest = f.p.now - s.at
			if f.minRTT == 0 || latest < f.minRTT {
				f.minRTT = latest
			}
			if latest-delay >= f.minRTT {
				latest -= delay
			}
		}
	}
	if latest > 0 {
		if f.srtt == 0 {
			f.srtt = latest
		}
		f.srtt += (latest - f.srtt) / 8
	}
	f.backoff = 0
	for _, s := range fresh {
		if s.marked {
			f.c.Marked(1)
		}
	}
	f.detect()
	for _, s := range fresh {
		f.c.Acked(f.p.now, s.number, s.size, prior, latest)
		f.inFlight -= s.size
	}
	f.arm()
	f.send()
}

// detect detects lost packets.
func (f *flow) detect() {
	patience := max(time.Millisecond, f.srtt*9/8)
	f.loss = 0
	if len(f.out) == 0 || f.out[0].number > f.largest {
		return
	}
	f.out = slices.DeleteFunc(f.out, func(s sentPacket) bool {
		if s.number > f.largest {
			return false
		}
		if f.largest-s.number < 3 && f.p.now-s.at < patience {
			if f.loss == 0 {
				f.loss = s.at + patience
				at := f.loss
				f.p.after(at-f.p.now, func() {
					if f.loss == at {
						f.detect()
						f.send()
					}
				})
			}
			return false
		}
		f.inFlight -= s.size
		f.lost++
		f.c.Lost(s.number)
		f.again = append(f.again, s)
		return true
	})
}

// arm sets the timer for the next probe.
func (f *flow) arm() {
	switch {
	case len(f.out) == 0:
		f.probe.stop()
	case f.srtt == 0:
		f.probe.reset(200 * time.Millisecond)
	default:
		f.probe.reset((f.srtt*3/2 + ackDelay + 10*time.Millisecond) << f.backoff)
	}
}

// sendProbe sends the oldest packet again, as quic-go does, without reporting it as lost.
func (f *flow) sendProbe() {
	if len(f.out) == 0 {
		return
	}
	f.backoff++
	s := f.out[0]
	f.out = f.out[1:]
	f.inFlight -= s.size
	f.put(s.frame, s.size)
}

// latencies returns those of all frames except in the first second; a lost frame counts as a
// minute.
func (f *flow) latencies() []time.Duration {
	var all []time.Duration
	for _, fr := range f.frames {
		switch {
		case fr.at < time.Second || fr.at > f.p.now-3*time.Second:
		case fr.arrived == 0:
			all = append(all, time.Minute)
		default:
			all = append(all, fr.arrived-fr.at)
		}
	}
	slices.Sort(all)
	return all
}
