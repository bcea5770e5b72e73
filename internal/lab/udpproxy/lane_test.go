package udpproxy

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

// Each case sends a packet of 1,000 bytes, changes the lane, and sends one more at once and one after 200 ms.
func TestLane(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		change func(*Lane)
		want   []int64 // times of delivery, in ms
	}{
		"unchanged":  {func(*Lane) {}, []int64{50, 60, 250}},
		"faster":     {func(l *Lane) { l.SetRate(1e6) }, []int64{41, 42, 241}},
		"reshaped":   {func(l *Lane) { l.Reshape(netpath.Shape{Delay: 5 * ms}) }, []int64{5, 5, 205}},
		"short cut":  {func(l *Lane) { l.Cut(100 * ms) }, []int64{50, 250}},
		"cut":        {func(l *Lane) { l.Cut(Forever) }, []int64{50}},
		"restored":   {func(l *Lane) { l.Cut(Forever); l.Cut(0) }, []int64{50, 60, 250}},
		"at the MTU": {func(l *Lane) { l.SetMTU(1000) }, []int64{50, 60, 250}},
		"too large":  {func(l *Lane) { l.SetMTU(999) }, []int64{50}},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := NewLane(netpath.Shape{Delay: 40 * ms, Rate: 100_000, Queue: 1e6}, 1)
			go l.Run(t.Context())
			var got []int64
			send := func() {
				l.Send(make([]byte, 1000), func([]byte) { got = append(got, time.Since(l.began).Milliseconds()) })
			}
			send()
			synctest.Wait()
			tc.change(l)
			send()
			time.Sleep(200 * ms)
			send()
			synctest.Sleep(time.Second)
			if !slices.Equal(got, tc.want) {
				t.Errorf("%s: delivered at %v ms, want %v", name, got, tc.want)
			}
		})
	}
}
