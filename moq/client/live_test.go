package client_test

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// livePath is a viewer's connection and the bitrate of its video: 30 frames a second.
type livePath struct {
	mbit     float64
	loss     float64
	rtt      time.Duration
	perGroup int // frames
	capacity int // bytes per second; 0 = no limit
	queue    int // bytes; 0 = 64 KiB
}

// TestLiveOnLossyPaths: frames are not late over a radio link that loses packets.
func TestLiveOnLossyPaths(t *testing.T) {
	if !transport.DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	for _, mbit := range []struct{ rate, loss float64 }{{1.4, 0.005}, {1.4, 0.02}, {3, 0.005}, {3, 0.02}, {6, 0.001}, {6, 0.01}, {6, 0.05}} {
		for _, rtt := range []time.Duration{20, 80, 150} {
			if testing.Short() && (mbit.rate != 3 || rtt != 80) {
				continue // each takes ten seconds with the race detector
			}
			p := livePath{mbit.rate, mbit.loss, rtt * time.Millisecond, 15, 0, 0}
			t.Run(fmt.Sprintf("%v-%v-%v", p.mbit, p.loss, p.rtt), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					late := p.play(t, "moqt", 20*time.Second)
					n, _ := slices.BinarySearch(late, 500*time.Millisecond)
					in, median := float64(n)/float64(len(late)), late[len(late)/2]
					t.Logf("median %v, 95th percentile %v, %.1f %% within 500 ms", median, late[len(late)*95/100], 100*in)
					if want := 0.97 - p.lostTwice(); in < want {
						t.Errorf("%.1f %% of the frames came within 500 ms, want %.1f", 100*in, 100*want)
					}
				})
			})
		}
	}
}

// TestLiveOnNarrowPaths: where the path carries two thirds of a stream, the viewer misses frames and does not fall behind,
// whether frames are larger or smaller than a packet.
func TestLiveOnNarrowPaths(t *testing.T) {
	testtool.SlowWithRace(t)
	if !transport.DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	for _, mbit := range []float64{0.3, 3} {
		for _, perGroup := range []int{1, 15} {
			if testing.Short() && mbit > 1 {
				continue
			}
			p := livePath{mbit: mbit, rtt: 40 * time.Millisecond, perGroup: perGroup, capacity: int(mbit * 1e6 / 8 * 2 / 3)}
			t.Run(fmt.Sprintf("%v-%v", mbit, perGroup), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					late := p.play(t, "moqt", time.Minute)
					arrived, _ := slices.BinarySearch(late, time.Minute)
					t.Logf("%d of %d frames arrived: median %v, 95th percentile %v", arrived, len(late), late[arrived/2], late[arrived*95/100])
					most := 2*time.Second + 64<<10*time.Second/time.Duration(p.capacity) // the viewer's maximum age, and the link's queue
					if arrived < len(late)/3 || late[arrived*95/100] > most {
						t.Errorf("want a third of the frames, within %v", most)
					}
				})
			})
		}
	}
}

// TestSoundBehindAShortQueue: nor does it where the queue is so short that a large share of what is sent are retransmissions.
func TestSoundBehindAShortQueue(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	if !transport.DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	for _, queue := range []int{2500, 4000, 8000} {
		t.Run(fmt.Sprint(queue), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := livePath{mbit: 0.128, rtt: 40 * time.Millisecond, perGroup: 1, capacity: 10_000, queue: queue}
				late := p.play(t, "moqt", time.Minute)
				arrived, _ := slices.BinarySearch(late, time.Minute)
				t.Logf("a queue of %d bytes: %d of %d frames arrived: median %v, 95th percentile %v", queue, arrived, len(late), late[arrived/2], late[arrived*95/100])
				if most := 5 * time.Second; arrived < len(late)/3 || late[arrived*95/100] > most {
					t.Errorf("want a third of the frames, within %v", most)
				}
			})
		})
	}
}

// TestNarrowedPathIsFound: within two seconds the relay knows what is left of a path that has become too slow for sound
// or video, although its deep queue has dropped little by then.
func TestNarrowedPathIsFound(t *testing.T) {
	testtool.SlowWithRace(t)
	if !transport.DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	const rate, delay = 50, 20 * time.Millisecond
	for _, size := range []int{320, 750, 4000} {
		for _, perGroup := range []int{1, 50} {
			for _, share := range []float64{0.5, 0.8} {
				t.Run(fmt.Sprintf("%v-%v-%v", size, perGroup, share), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						r := simulate(t, lite.V06, 1, session.Limits{})
						w := r.join(t, "moqt", clean, lite.RolePublisher).publish(t)
						viewer := r.join(t, "moqt", simlink.Line{Delay: delay}, lite.RoleSubscriber)
						read(t, viewer.find(t), moq.SubscribeOptions{MaxAge: 2 * time.Second})
						var next uint64
						play := func(seconds int) {
							for range seconds * rate / perGroup {
								g, err := w.Group(next)
								if err != nil {
									t.Fatal(err)
								}
								for range perGroup {
									if err := g.WriteFrame(moq.Frame{Payload: make([]byte, size)}); err != nil {
										t.Fatal(err)
									}
									time.Sleep(time.Second / rate)
								}
								g.Close()
								next++
							}
						}
						play(3)
						capacity := share * float64(size*rate)
						viewer.line.Set(simlink.Line{Delay: delay, Rate: int(capacity), Queue: int(2 * capacity)})
						play(2)
						// The way back is as narrow, and each of the viewer's MTU probes holds up its acknowledgements.
						// That can move its bytes from one round, of about half a second, to the next.
						const probe = 1500
						if got := float64(r.newest.Load().Conn.Stats().SendRate) / 8; math.Abs(got-capacity) > max(0.15*capacity, 2*probe) {
							t.Errorf("the estimate is %.0f bytes a second, want %.0f", got, capacity)
						}
					})
				})
			}
		}
	}
}

// lostTwice is the share of frames that cannot arrive within 500 ms: over a long path those with a
// packet that is lost, and lost again when it is retransmitted.
func (p livePath) lostTwice() float64 {
	if p.rtt < 100*time.Millisecond {
		return 0
	}
	packets := p.mbit * 1e6 / 8 / 30 / 1200
	return 1 - math.Pow(1-p.loss*p.loss, packets)
}

// play returns how long each frame took, sorted; a missing one counts as a minute.
func (p livePath) play(t *testing.T, scheme string, length time.Duration) []time.Duration {
	const rate = 30
	perGroup := p.perGroup
	r := simulate(t, lite.V06, 1, session.Limits{})
	w := r.join(t, "moqt", clean, lite.RolePublisher).publish(t)
	viewer := r.join(t, scheme, simlink.Line{Delay: p.rtt / 2}, lite.RoleSubscriber)
	s := read(t, viewer.find(t), moq.SubscribeOptions{MaxAge: 2 * time.Second})
	viewer.line.Set(simlink.Line{Delay: p.rtt / 2, Loss: p.loss, Rate: p.capacity, Queue: p.queue})
	time.Sleep(time.Second)
	start := time.Now()
	groups := int(length.Seconds()) * rate / perGroup
	late := make([]time.Duration, groups*perGroup)
	for i := range late {
		late[i] = time.Minute
	}
	var mu sync.Mutex
	done := make(chan struct{})
	go func() {
		defer close(done)
		var reading sync.WaitGroup
		defer reading.Wait()
		for {
			g, ok, err := s.NextGroup(t.Context())
			if err != nil || !ok {
				return
			}
			reading.Go(func() {
				for i := int(g.Sequence()) * perGroup; ; i++ {
					_, ok, err := g.ReadFrame(t.Context())
					if err != nil || !ok {
						return
					}
					mu.Lock()
					late[i] = time.Since(start) - time.Duration(i)*time.Second/rate
					mu.Unlock()
				}
			})
		}
	}()
	size := int(p.mbit*1e6/8/rate) * perGroup / (perGroup + 3) // the first is four times as large
	for n := range groups {
		g, err := w.Group(uint64(n))
		if err != nil {
			t.Fatal(err)
		}
		for f := range perGroup {
			i := n*perGroup + f
			time.Sleep(time.Until(start.Add(time.Duration(i) * time.Second / rate)))
			payload := make([]byte, size)
			if f == 0 {
				payload = make([]byte, 4*size)
			}
			if err := g.WriteFrame(moq.Frame{Timestamp: uint64(i) * 33, Payload: payload}); err != nil {
				t.Fatal(err)
			}
		}
		g.Close()
	}
	w.Finish()
	<-done
	slices.Sort(late)
	return late
}
