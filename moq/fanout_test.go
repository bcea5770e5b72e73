package moq

import (
	"fmt"
	"testing"
	"time"
)

// fanout is a track with readers that keep up.
type fanout struct {
	w    *TrackWriter
	subs []*Subscription
	next uint64
}

func newFanout(tb testing.TB, readers int) *fanout {
	b := NewBroadcast(NewCache(0), nil)
	w, err := b.Create("v", TrackInfo{MaxAge: time.Second, Timescale: 1000})
	if err != nil {
		tb.Fatal(err)
	}
	f := &fanout{w: w}
	for range readers {
		s, err := b.Subscribe(TrackKey{Name: "v"}, SubscribeOptions{MaxAge: time.Second}, func() {})
		if err != nil {
			tb.Fatal(err)
		}
		f.subs = append(f.subs, s)
	}
	return f
}

// send writes a group of one frame, which all readers read.
func (f *fanout) send(tb testing.TB, payload []byte) {
	if err := f.w.WriteGroup(f.next, Frame{Timestamp: 20 * f.next, Payload: payload}); err != nil {
		tb.Fatal(err)
	}
	f.next++
	for _, s := range f.subs {
		r, ok := s.Next()
		if !ok {
			tb.Fatal("no group")
		}
		for state := Open; state == Open; {
			_, state, _ = r.Raw()
		}
	}
}

// TestFanoutAllocatesOnce: the number of allocations for a frame does not depend on the number of
// readers.
func TestFanoutAllocatesOnce(t *testing.T) {
	payload := make([]byte, 1000)
	per := func(readers int) float64 {
		f := newFanout(t, readers)
		return testing.AllocsPerRun(200, func() { f.send(t, payload) })
	}
	one, many := per(1), per(256)
	if many > one+1 {
		t.Errorf("%v allocations for a frame with 256 readers, %v with one", many, one)
	}
}

func BenchmarkFanout(b *testing.B) {
	payload := make([]byte, 1000)
	for _, readers := range []int{1, 16, 64, 256} {
		b.Run(fmt.Sprint(readers), func(b *testing.B) {
			f := newFanout(b, readers)
			b.ReportAllocs()
			for b.Loop() {
				f.send(b, payload)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*readers), "ns/delivery")
		})
	}
}

// BenchmarkPausedReader: a reader that has paused and sometimes changes its options does not slow
// down others, however much the track keeps.
func BenchmarkPausedReader(b *testing.B) {
	for _, kept := range []int{100, 10_000} {
		b.Run(fmt.Sprint(kept), func(b *testing.B) {
			cast := NewBroadcast(NewCache(0), nil)
			w, err := cast.Create("v", TrackInfo{MaxAge: time.Duration(kept) * time.Millisecond, Timescale: 1000})
			if err != nil {
				b.Fatal(err)
			}
			o := SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}, End: Limit{Set: true}}
			s, err := cast.Subscribe(TrackKey{Name: "v"}, o, nil)
			if err != nil {
				b.Fatal(err)
			}
			next := uint64(1)
			write := func() {
				w.WriteGroup(next, Frame{Timestamp: next})
				s.Next()
				next++
			}
			for range 2 * kept {
				write()
			}
			for b.Loop() {
				write()
			}
		})
	}
}

// BenchmarkUpdate measures what one reader's change of options costs the others of a track.
func BenchmarkUpdate(b *testing.B) {
	for _, readers := range []int{16, 10_000} {
		b.Run(fmt.Sprint(readers), func(b *testing.B) {
			f := newFanout(b, readers)
			for i := 0; b.Loop(); i++ {
				f.subs[0].Update(SubscribeOptions{Priority: uint8(i), MaxAge: time.Second})
			}
		})
	}
}
