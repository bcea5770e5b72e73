package rewind

import (
	"math"
	"slices"
	"testing"
	"time"
)

func TestSearchFindsTheEndOfAHole(t *testing.T) {
	for _, end := range []uint64{5, 6, 37, 1000, 1 << 40, math.MaxUint64 - 1} {
		for _, first := range []uint64{5, 6, 7, 36, 37, 38, 999, end - 1, end, end + 1} {
			first = min(max(first, 5), end+1)
			rounds := 0
			got, err := search(5, end, func(positions []uint64) (int, error) {
				if rounds++; !slices.IsSorted(positions) || positions[0] < 5 || positions[len(positions)-1] > end {
					t.Fatalf("up to %d it asks for %v", end, positions)
				}
				i, _ := slices.BinarySearch(positions, first)
				return i, nil
			})
			if got != first || err != nil || rounds > 45 || first < 1000 && rounds > 7 {
				t.Errorf("up to %d: found %d in %d rounds, want %d: %v", end, got, rounds, first, err)
			}
		}
	}
}

func TestPacer(t *testing.T) {
	start := time.Unix(1000, 0)
	var p Pacer
	for _, g := range []struct {
		now, first, last uint64 // seconds
		due              time.Duration
	}{
		{0, 500, 519, -30},
		{0, 520, 539, -10},
		{0, 540, 549, 10},
		{10, 4000, 4009, 24}, // a gap counts 5 s
		{24, 7, 16, 33},      // the clock went back
		{600, 17, 26, 570},   // time that the reader has not used is not saved up
		{600, 27, 36, 580},
	} {
		if due := p.Next(start.Add(time.Duration(g.now)*time.Second), 90*g.first, 90).Sub(start); due != g.due*time.Second {
			t.Errorf("%+v is due after %v", g, due)
		}
		p.Reached(90 * g.last)
	}
}
