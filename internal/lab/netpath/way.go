// Package netpath says what a network path does to packets: when each arrives, and which do not.
//
// A [Way] is one direction of a path. A packet first waits at the bottleneck, whose queue has
// an end, then travels for a fixed time, and is lost on that part or not. Packets stay in
// order. There is no clock, lock or goroutine: the owner passes the time in, and sleeps until
// [Way.Next].
package netpath

import (
	"math/rand/v2"
	"time"
)

// Shape is what a way does to packets. The zero value passes them on at once.
type Shape struct {
	// Delay is how long a packet travels.
	Delay time.Duration
	// Loss is the share of packets that are lost on their way, below 1.
	Loss float64
	// Burst is how many packets are lost in a row, on average (Gilbert-Elliott, with a good
	// state that loses nothing and a bad one that loses everything). What is less than
	// chance gives, such as 0, stands for losses that know nothing of each other.
	Burst float64
	// Rate is that of the bottleneck, in bytes a second. Zero: no bound.
	Rate float64
	// Queue is how many bytes may wait for it. Packets beyond that are dropped.
	Queue int
}

// Packet is one that is on its way.
type Packet struct {
	Size    int    // in bytes
	Deliver func() // hands it to the receiver
}

// mostPackets bounds what is under way. Those beyond it are dropped.
const mostPackets = 1 << 16

// Way is one direction of a path. Calls pass a time that never goes back.
type Way struct {
	shape  Shape
	rand   *rand.Rand
	bad    bool // the way loses what comes
	flying []flying
	free   time.Duration // when the bottleneck has sent all that waits
	seen   time.Duration // until when count holds
	count  Count
}

// flying is a packet that will arrive.
type flying struct {
	Packet
	sent time.Duration // by the bottleneck
}

// Count is what a way has done until now.
type Count struct {
	Offered int64 // bytes that came
	Dropped int64 // bytes of them that the queue had no room for
	Sent    int64 // bytes that the bottleneck has sent, lost ones included
	Lost    int64 // packets lost behind it
	// Waited is the sum of all bytes in the queue, each times the seconds that it spent there.
	Waited float64
}

// New returns a way on which nothing is. seed decides which packets are lost.
func New(s Shape, seed uint64) *Way { return &Way{shape: s, rand: rand.New(rand.NewPCG(seed, 0))} }

// Enter takes a packet that comes now.
func (w *Way) Enter(now time.Duration, p Packet) {
	w.advance(now)
	w.count.Offered += int64(p.Size)
	waiting := w.waiting()
	if len(w.flying) == mostPackets || waiting > 0 && waiting+float64(p.Size) > float64(w.shape.Queue) {
		w.count.Dropped += int64(p.Size)
		return
	}
	w.free = max(w.free, now)
	if w.shape.Rate > 0 {
		w.free += time.Duration(float64(p.Size) / w.shape.Rate * float64(time.Second))
	}
	if w.loses() {
		w.count.Lost++
		return
	}
	w.flying = append(w.flying, flying{p, w.free})
}

// loses says whether the next packet is lost.
func (w *Way) loses() bool {
	if w.shape.Loss == 0 {
		return false
	}
	burst := max(w.shape.Burst, 1/(1-w.shape.Loss)) // the latter is chance
	if w.bad {
		w.bad = w.rand.Float64() >= 1/burst
	} else {
		w.bad = w.rand.Float64() < w.shape.Loss/(1-w.shape.Loss)/burst
	}
	return w.bad
}

// Next says when the next packet arrives; ok is false when none is on its way.
func (w *Way) Next() (at time.Duration, ok bool) {
	if len(w.flying) == 0 {
		return 0, false
	}
	return w.flying[0].sent + w.shape.Delay, true
}

// Leave returns the next packet if it has arrived by now.
func (w *Way) Leave(now time.Duration) (p Packet, ok bool) {
	if at, some := w.Next(); !some || at > now {
		return p, false
	}
	p, w.flying[0] = w.flying[0].Packet, flying{}
	w.flying = w.flying[1:]
	return p, true
}

// SetRate changes the bottleneck's rate, in bytes a second, also for what waits there.
func (w *Way) SetRate(now time.Duration, rate float64) {
	w.advance(now)
	slower := 0.0
	if rate > 0 {
		slower = w.shape.Rate / rate
	}
	change := func(at time.Duration) time.Duration {
		return now + time.Duration(float64(at-now)*slower)
	}
	for i := range w.flying {
		if f := &w.flying[i]; f.sent > now {
			f.sent = change(f.sent)
		}
	}
	if w.free > now {
		w.free = change(w.free)
	}
	w.shape.Rate = rate
}

// Reshape changes the way, also for the packets that are on it.
func (w *Way) Reshape(now time.Duration, s Shape) {
	w.SetRate(now, s.Rate)
	w.shape = s
}

// Count is what the way has done by now.
func (w *Way) Count(now time.Duration) Count {
	w.advance(now)
	c := w.count
	c.Sent = c.Offered - c.Dropped - int64(w.waiting())
	return c
}

// waiting is how many bytes the bottleneck has not sent at the time seen.
func (w *Way) waiting() float64 { return max(0, w.free-w.seen).Seconds() * w.shape.Rate }

// advance brings the count up to date.
func (w *Way) advance(now time.Duration) {
	empty := max(0, w.free-w.seen) // the time until then
	busy := min(empty, now-w.seen)
	w.count.Waited += w.shape.Rate * busy.Seconds() * (empty - busy/2).Seconds()
	w.seen = now
}
