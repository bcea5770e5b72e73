package moq

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestPathList compares it with a plain list while paths are added and removed.
func TestPathList(t *testing.T) {
	var l pathList
	var want []string
	rng := rand.New(rand.NewPCG(1, 2))
	for n := range 20_000 {
		path := fmt.Sprintf("room%d/cam%d", rng.IntN(90), rng.IntN(90))
		i, here := slices.BinarySearch(want, path)
		switch growing := n < 10_000; {
		case growing && !here:
			l.add(path)
			want = slices.Insert(want, i, path)
		case !growing && here:
			l.remove(path)
			want = slices.Delete(want, i, i+1)
		}
		if n%1000 != 0 {
			continue
		}
		for _, start := range []string{"", "room", "room7", "room7/cam89", "s", "a"} {
			var some []string
			for _, path := range want {
				if strings.HasPrefix(path, start) {
					some = append(some, path)
				}
			}
			if got := slices.Collect(l.beginning(start)); !slices.Equal(got, some) {
				t.Fatalf("step %d: %d paths begin with %q, want %d", n, len(got), start, len(some))
			}
		}
	}
}

// BenchmarkWatch measures what a viewer of one room costs an origin with many rooms.
func BenchmarkWatch(b *testing.B) {
	for _, rooms := range []int{100, 10_000} {
		b.Run(fmt.Sprint(rooms), func(b *testing.B) {
			o := NewOrigin(1, NewCache(0))
			for i := range rooms {
				o.Publish(fmt.Sprintf("room%d/cam", i), NewBroadcast(o.cache, nil))
			}
			for b.Loop() {
				o.Watch("room7/cam", Reader{}).Close()
			}
		})
	}
}

// BenchmarkChange measures what a change in one room costs if others have viewers.
func BenchmarkChange(b *testing.B) {
	for _, viewers := range []int{100, 10_000} {
		b.Run(fmt.Sprint(viewers), func(b *testing.B) {
			o := NewOrigin(1, NewCache(0))
			for i := range viewers {
				o.Watch(fmt.Sprintf("room%d", i), Reader{})
			}
			a := o.Publish("stage/cam", NewBroadcast(o.cache, nil))
			cost := uint64(0)
			for b.Loop() {
				cost++
				a.SetCost(cost)
			}
		})
	}
}
