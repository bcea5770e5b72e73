package netpath

import (
	"math"
	"slices"
	"testing"
	"time"
)

const ms = time.Millisecond

// arrivals lets n packets of 1,000 bytes come every gap, and returns when each arrived; -1 = never.
func arrivals(w *Way, n int, gap time.Duration) []time.Duration {
	got := slices.Repeat([]time.Duration{-1}, n)
	var now time.Duration
	for i := range n {
		now = time.Duration(i) * gap
		w.Enter(now, Packet{Size: 1000, Deliver: func() { got[i] = now }})
	}
	for at, ok := w.Next(); ok; at, ok = w.Next() {
		now = at
		if _, early := w.Leave(at - 1); early {
			panic("a packet left before its time")
		}
		p, _ := w.Leave(at)
		p.Deliver()
	}
	return got
}

func TestArrivals(t *testing.T) {
	for name, c := range map[string]struct {
		shape Shape
		gap   time.Duration
		want  []time.Duration
	}{
		"nothing in the way":     {Shape{}, ms, []time.Duration{0, ms, 2 * ms}},
		"delay":                  {Shape{Delay: 40 * ms}, ms, []time.Duration{40 * ms, 41 * ms, 42 * ms}},
		"a bottleneck":           {Shape{Rate: 100_000, Queue: 1e6, Delay: 5 * ms}, 0, []time.Duration{15 * ms, 25 * ms, 35 * ms}},
		"slower than it can":     {Shape{Rate: 100_000}, 20 * ms, []time.Duration{10 * ms, 30 * ms, 50 * ms}},
		"a short queue":          {Shape{Rate: 100_000, Queue: 2000}, 0, []time.Duration{10 * ms, 20 * ms, -1, -1}},
		"room for half a packet": {Shape{Rate: 100_000, Queue: 1500}, 5 * ms, []time.Duration{10 * ms, 20 * ms, -1, 30 * ms}},
	} {
		if got := arrivals(New(c.shape, 1), len(c.want), c.gap); !slices.Equal(got, c.want) {
			t.Errorf("%s: arrived at %v, want %v", name, got, c.want)
		}
	}
}

// TestLoss: the share of lost packets is the one asked for, in runs as long as asked for.
func TestLoss(t *testing.T) {
	const packets = 400_000
	for _, c := range []struct{ loss, burst, want float64 }{
		{0.005, 0, 1 / 0.995}, {0.05, 0, 1 / 0.95}, {0.5, 1, 2}, {0.02, 4, 4}, {0.02, 25, 25},
	} {
		w := New(Shape{Loss: c.loss, Burst: c.burst}, 7)
		lost, runs, before := 0, 0, false
		for range packets {
			had := w.count.Lost
			w.Enter(0, Packet{})
			w.Leave(0)
			now := w.count.Lost > had
			if now {
				lost++
			}
			if now && !before {
				runs++
			}
			before = now
		}
		share, run := float64(lost)/packets, float64(lost)/float64(runs)
		if math.Abs(share/c.loss-1) > 0.15 || math.Abs(run/c.want-1) > 0.1 {
			t.Errorf("loss %v in runs of %v: lost %.4f in runs of %.2f, want runs of %.2f", c.loss, c.burst, share, run, c.want)
		}
	}
}

// TestSetRate: what waits when the rate changes goes at the new one.
func TestSetRate(t *testing.T) {
	for rate, want := range map[float64][]time.Duration{
		200_000: {10 * ms, 15 * ms, 20 * ms},
		50_000:  {10 * ms, 30 * ms, 50 * ms},
		0:       {10 * ms, 10 * ms, 10 * ms},
	} {
		w := New(Shape{Rate: 100_000, Queue: 1e6}, 1)
		for range 3 {
			w.Enter(0, Packet{Size: 1000})
		}
		w.SetRate(10*ms, rate)
		var got []time.Duration
		for at, ok := w.Next(); ok; at, ok = w.Next() {
			w.Leave(at)
			got = append(got, at)
		}
		if !slices.Equal(got, want) {
			t.Errorf("at %v bytes a second from 10ms on: arrived at %v, want %v", rate, got, want)
		}
	}
}

func TestCount(t *testing.T) {
	w := New(Shape{Rate: 100_000, Queue: 2000}, 1)
	for range 3 { // the last finds no room
		w.Enter(0, Packet{Size: 1000})
	}
	// 2,000 bytes shrink to nothing in 20 ms.
	if got, want := w.Count(10*ms), (Count{Offered: 3000, Dropped: 1000, Sent: 1000, Waited: 15}); got != want {
		t.Errorf("half way: %+v, want %+v", got, want)
	}
	if got, want := w.Count(time.Second), (Count{Offered: 3000, Dropped: 1000, Sent: 2000, Waited: 20}); got != want {
		t.Errorf("at the end: %+v, want %+v", got, want)
	}
}

func TestFullOfPackets(t *testing.T) {
	w := New(Shape{Delay: time.Second}, 1)
	for range mostPackets + 5 {
		w.Enter(0, Packet{Size: 1})
	}
	if got := w.Count(0).Dropped; got != 5 {
		t.Errorf("%d packets dropped, want 5", got)
	}
}
