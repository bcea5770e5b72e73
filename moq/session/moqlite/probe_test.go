package moqlite_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestProbeWithoutARate: 03 has no field for the round-trip time, so nothing is sent.
func TestProbeWithoutARate(t *testing.T) {
	for v, want := range map[lite.Version]string{lite.V03: "", lite.V04: "\x02\x00\x14"} {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer, _ := serveRaw(t, v, newSide(3))
				peer.peer.rtt = 20 * time.Millisecond
				s := ask(t, peer, lite.StreamProbe.Append(nil, v))
				time.Sleep(time.Minute)
				b := make([]byte, len(want))
				io.ReadFull(s, b) // before the end, which discards data that was not read
				s.Close()
				more, _ := io.ReadAll(s)
				if got := string(b); got != want || want == "" && len(more) > 0 {
					t.Errorf("reports begin with %x, want %x", got, want)
				}
			})
		})
	}
}

// TestProbe: a player that sends PROBE receives the estimated bandwidth, and again when it changes.
func TestProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer, _ := serveRaw(t, lite.V04, newSide(3))
		peer.peer.rtt, peer.peer.sendRate = 35*time.Millisecond, 2_500_000
		s := ask(t, peer, lite.StreamProbe.Append(nil, lite.V04))
		want := []byte{5, 0x80, 0x26, 0x25, 0xa0, 35, 5, 0x80, 0x13, 0x12, 0xd0, 35} // size, bit/s, ms
		got := make([]byte, len(want))
		io.ReadFull(s, got[:6])
		peer.peer.mu.Lock()
		peer.peer.sendRate /= 2
		peer.peer.mu.Unlock()
		io.ReadFull(s, got[6:])
		if !bytes.Equal(got, want) {
			t.Errorf("reports %x, want %x", got, want)
		}
		s.Close()
	})
}

// TestProbeOfABusyPath: a change is reported at once, however long the estimate has been steady. Only an idle path is
// checked less often.
func TestProbeOfABusyPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := join(t, lite.V05, newSide(1), newSide(2))
		var got atomic.Uint64
		go c.Probe(func(m lite.Probe) { got.Store(m.Bitrate) })
		defer c.Close(core.CodeNoError, "")
		for i, rate := range []uint64{8_000_000, 1_000_000, 4_000_000, 500_000} {
			s.conn.change(func() { s.conn.sendRate = rate })
			for n := range 250 + 100*i {
				s.conn.change(func() { s.conn.sent += 160 }) // sound at 64 kbit/s
				time.Sleep(20 * time.Millisecond)
				if n >= 10 && got.Load() != rate {
					t.Fatalf("%d ms after a change to %d the peer still has %d", 20*n, rate, got.Load())
				}
			}
		}
		time.Sleep(time.Minute)
		before := s.conn.touched.Load()
		time.Sleep(time.Minute)
		if n := s.conn.touched.Load() - before; n > 30 {
			t.Errorf("an idle connection was used %d times in a minute", n)
		}
	})
}

// TestProbeOfThePeer: we follow the peer's estimate until the session ends.
func TestProbeOfThePeer(t *testing.T) {
	for _, v := range []lite.Version{lite.V02, lite.V03, lite.V04, lite.V05} {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, s := join(t, v, newSide(1), newSide(2))
				var got, want []uint64
				ended := make(chan error, 1)
				go func() { ended <- c.Probe(func(m lite.Probe) { got = append(got, m.Bitrate) }) }()
				for _, rate := range []uint64{8_000_000, 1_000_000} {
					s.conn.change(func() { s.conn.sendRate = rate })
					time.Sleep(time.Minute)
					if v.HasProbe() {
						want = append(want, rate)
					}
				}
				c.Close(core.CodeNoError, "")
				if err := <-ended; err == nil || errors.Is(err, errors.ErrUnsupported) == v.HasProbe() {
					t.Errorf("it ends with %v", err)
				}
				if got = slices.Compact(got); !slices.Equal(got, want) {
					t.Errorf("estimates %v, want %v", got, want)
				}
			})
		})
	}
}

// TestProbeAnsweredWrongly: that ends the probe, and not the session.
func TestProbeAnsweredWrongly(t *testing.T) {
	for name, answer := range map[string]string{"nothing": "", "cut short": "\x05\x01", "too short": "\x01\x01", "huge": "\xbf\xff\xff\xff"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				viewer := newSide(3)
				viewer.access.NoPublish = true // so the probe is its only stream
				peer, r := serveRaw(t, lite.V04, viewer)
				go func() {
					if s, err := peer.AcceptStream(t.Context()); err == nil {
						s.Write([]byte(answer))
						s.Close()
					}
				}()
				err := r.Probe(func(m lite.Probe) { t.Errorf("reports %+v", m) })
				synctest.Wait()
				if err == nil || len(r.ended) > 0 {
					t.Errorf("it ends with %v; the session has ended: %t", err, len(r.ended) > 0)
				}
			})
		})
	}
}

// TestProbeRidesWithFrames: while frames flow, a change is reported together with one of them, and no later than the timer would.
func TestProbeRidesWithFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const frameTime = 33 * time.Millisecond
		viewer, publisher := newSide(1), newSide(2)
		w := publisher.local(t, "v")
		c, s := join(t, lite.V05, viewer, publisher)
		defer c.Close(core.CodeNoError, "")
		defer viewer.subscribe(t, moq.SubscribeOptions{}).Close()
		var got atomic.Uint64
		go func() { _ = c.Probe(func(m lite.Probe) { got.Store(m.Bitrate) }) }()
		time.Sleep(time.Second)

		rate, changed := uint64(1000), time.Now()
		for group := range uint64(60) {
			if got.Load() == rate || group == 0 {
				rate, changed = 2*rate, time.Now()
				s.conn.change(func() { s.conn.sendRate = rate })
			}
			time.Sleep(frameTime)
			synctest.Wait()
			if group > 0 && got.Load() == rate {
				t.Fatalf("a report was sent by itself, before group %d", group)
			}
			write(t, w, group, "frame")
			synctest.Wait()
			if late := time.Since(changed); got.Load() != rate && late >= 100*time.Millisecond {
				t.Fatalf("no report %v after a change", late)
			}
		}
	})
}
