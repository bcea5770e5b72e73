package bbr

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestAnyEvents: whatever the QUIC library reports, in whatever order, a sender continues to send.
func TestAnyEvents(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		now := time.Duration(r.Int64N(int64(time.Hour)))
		s := New(now, 1200, time.Duration(r.Int64N(3))*50*ms)
		next, inFlight := r.Int64N(100), 0
		for range 5000 {
			now += time.Duration(r.Int64N(int64(5 * ms)))
			switch r.IntN(6) {
			case 0, 1:
				if s.CanSend(inFlight) && s.Paced(now) {
					s.Sent(now, next, 1200)
					inFlight += 1200
				}
				next += 1 + r.Int64N(2)
			case 2, 3:
				if inFlight > 0 {
					s.Acked(now, next-r.Int64N(50), 1200, inFlight, time.Duration(r.Int64N(int64(300*ms))))
					inFlight -= 1200
				}
			case 4:
				if r.IntN(5) == 0 {
					s.Lost(next - r.Int64N(100))
				}
			case 5:
				if r.IntN(50) == 0 {
					inFlight = 0 // dropped without a notification
					s.Marked(r.IntN(3))
					s.SetPacketSize(1200 + r.IntN(252))
				}
			}
			if s.Window() < minWindow*1200 {
				t.Fatalf("seed %d: a window of %d bytes in %d", seed, s.Window(), s.phase)
			}
		}
		if !s.CanSend(0) {
			t.Errorf("seed %d: nothing is under way, and nothing may leave", seed)
		}
		if wait := s.Next() - now; wait > time.Second {
			t.Errorf("seed %d: the next packet may leave in %v", seed, wait)
		}
	}
}

func TestSentPackets(t *testing.T) {
	f := newSentPackets()
	for n := range int64(1000) { // more than it has room for at first
		f.put(packetState{number: n, size: 1})
	}
	for n := range int64(1000) {
		if p, ok := f.take(n); !ok || p.number != n {
			t.Fatalf("packet %d is %+v, %v", n, p, ok)
		}
	}
	if _, ok := f.take(7); ok {
		t.Error("a packet was there twice")
	}
	room := len(f.ring)
	f.largest = 5000
	for n := int64(1000); n < 5000; n++ { // these are never acknowledged or reported lost
		f.put(packetState{number: n, size: 1})
	}
	if len(f.ring) != room {
		t.Errorf("room for %d packets became %d for old ones", room, len(f.ring))
	}
}

func TestPacer(t *testing.T) {
	p := pacer{packet: 1000, rate: 1e6, budget: burst * 1000}
	n := 0
	for ; p.allows(0); n++ {
		p.spend(0, 1000)
	}
	if n != burst {
		t.Errorf("%d packets left at once, want %d", n, burst)
	}
	if at := p.next(); at != batchFor+1 {
		t.Errorf("the next may leave after %v, want %v", at, batchFor)
	}
	if p.tokens(time.Second) != burst*1000 {
		t.Errorf("after a second %v bytes may leave at once, want %d", p.tokens(time.Second), burst*1000)
	}
}

// TestPacerBatches: acknowledgements that come every 100 µs do not cut a frame into single packets, and waiting for a
// batch costs no rate.
func TestPacerBatches(t *testing.T) {
	p := pacer{packet: 1000, rate: 6e6}
	packets, batches := 0, 0
	for now := time.Duration(0); now <= 100*ms; now += ms / 10 {
		if p.allows(now) {
			batches++
		}
		for ; p.allows(now); packets++ {
			p.spend(now, 1000)
		}
	}
	if batches > 50 || packets < 588 || packets > 600 {
		t.Errorf("%d packets left in %d batches, want 600 in 50", packets, batches)
	}
}
