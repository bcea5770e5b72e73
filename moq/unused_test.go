package moq_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

func sparseTrack(t *testing.T) *moq.TrackWriter {
	w, err := moq.NewBroadcast(moq.NewCache(0), nil).Create("v", moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// Declarations come in any order and overlap. A cursor yields each number once, as soon as its range includes that.
func TestUnusedNumbersAreToldOnce(t *testing.T) {
	const numbers = 200
	for seed := range uint64(300) {
		random, w := rand.New(rand.NewPCG(seed, 0)), sparseTrack(t)
		var (
			declared, told [numbers]bool
			cursor         moq.UnusedCursor
		)
		low, high := uint64(40), uint64(40)
		for step := range uint64(40) {
			first := 4 * step
			if random.IntN(4) == 0 {
				first = random.Uint64N(numbers - 20)
			}
			last := first + random.Uint64N(1+random.Uint64N(12))
			w.SkipGroups(first, last)
			for n := first; n <= last; n++ {
				declared[n] = true
			}
			if random.IntN(3) == 0 {
				continue
			}
			low, high = low-random.Uint64N(4)/3, min(high+random.Uint64N(9), numbers)
			for r := range cursor.Advance(w.Track(), low, high) {
				for n := r.First; n <= r.Last; n++ {
					if told[n] {
						t.Fatalf("seed %d: %d is told twice", seed, n)
					}
					told[n] = true
				}
			}
			for n := range uint64(numbers) {
				r, unused := w.Track().UnusedAt(n)
				whole := !unused || (r.First == 0 || !declared[r.First-1]) && !declared[r.Last+1]
				if unused != declared[n] || !whole || told[n] != (unused && low <= n && n < high) {
					t.Fatalf("seed %d: %d is declared %t, told %t, and in %v: %t", seed, n, declared[n], told[n], r, unused)
				}
			}
		}
	}
}

func TestUnusedNumbersAreBounded(t *testing.T) {
	w := sparseTrack(t)
	for n := range uint64(10_000) {
		w.SkipGroups(10*n+1, 10*n+9)
	}
	if r, _ := w.Track().Unused(0); r.First < 70_000 || r.First > 80_000 {
		t.Errorf("the lowest that is remembered is %v", r)
	}
}

func TestUnusedNumbersOfThePastDisplaceOlderOnes(t *testing.T) {
	w := sparseTrack(t)
	for n := range uint64(3000) {
		w.SkipGroups(10*n+1001, 10*n+1009)
	}
	w.SkipGroups(1, 9)
	w.SkipGroups(11, 19)
	w.SkipGroups(40_001, 40_009)
	if got := w.Track().UnusedAround(10, 1); !slices.Equal(got, []moq.GroupRange{{First: 1, Last: 9}, {First: 11, Last: 19}}) {
		t.Errorf("around group 10 are %v", got)
	}
}

func TestUnusedNumbersBetweenCachedGroupsAreRemembered(t *testing.T) {
	w := sparseTrack(t)
	for n := range uint64(2500) {
		if err := w.WriteGroup(10*n, moq.Frame{}); err != nil {
			t.Fatal(err)
		}
		w.SkipGroups(10*n+1, 10*n+9)
	}
	if r, _ := w.Track().Unused(0); r.First != 1 {
		t.Errorf("the lowest that is remembered is %v", r)
	}
}

func TestAGroupThatHasArrivedIsNotUnused(t *testing.T) {
	w := sparseTrack(t)
	if err := w.WriteGroup(5, moq.Frame{}); err != nil {
		t.Fatal(err)
	}
	if w.SkipGroups(1, 9); w.Track().HasUnused() {
		t.Error("the declaration was accepted")
	}
}
