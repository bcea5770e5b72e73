package recorder

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// refuseAll lets a publisher lack every group that is due, and returns those that were asked for.
func refuseAll(h *holes, now time.Time) (asked []uint64) {
	for group, ok := h.take(now, false); ok; group, ok = h.take(now, false) {
		asked = append(asked, group)
		h.lacks(now, group)
	}
	return asked
}

func TestLongGapCostsFewFetches(t *testing.T) {
	var h holes
	now := time.Unix(0, 0)
	for _, group := range []uint64{1, 1_000_000, 999_998} {
		h.saw(now, group)
	}
	if asked := refuseAll(&h, now); asked != nil {
		t.Errorf("asked for %v, which may be on their way", asked)
	}
	now = now.Add(reorderWait)
	if asked := refuseAll(&h, now); !slices.Equal(asked, []uint64{999_999, 999_997, 999_996, 999_995}) {
		t.Errorf("asked for %v", asked)
	}
	h.saw(now, 999_997)
	want := []store.Gap{{From: 999_999, To: 999_999}, {From: 999_996, To: 999_996}, {From: 999_995, To: 999_995}, {From: 2, To: 999_994}}
	if early, lost := h.lost(now, false), h.lost(now.Add(Patience), false); early != nil || !slices.Equal(lost, want) {
		t.Errorf("lost at once: %v; later: %v", early, lost)
	}
}

func TestNumbersThatLeapAreNoLoss(t *testing.T) {
	var h holes
	now, asked := time.Unix(0, 0), 0
	for i := range uint64(100) {
		h.saw(now, 2000*i) // milliseconds
		now = now.Add(reorderWait)
		asked += len(refuseAll(&h, now))
	}
	if asked > sparseSteps*maxRefusals {
		t.Errorf("%d fetches", asked)
	}
}

// A publisher sends what it has newest first, and a busy one in any order. Whichever groups fail to come are fetched.
func TestShuffledStartLeavesNoHoleUnseen(t *testing.T) {
	for seed := range uint64(200) {
		var h holes
		now, order := time.Unix(0, 0), rand.New(rand.NewPCG(seed, 0)).Perm(40)
		var want []uint64
		for i, group := range order {
			if i < 6 {
				want = append(want, uint64(group))
			} else {
				h.saw(now, uint64(group))
			}
		}
		h.expectFrom(now, 0)
		h.saw(now, 40)
		var got []uint64
		for group, ok := h.take(now, true); ok; group, ok = h.take(now, true) {
			got = append(got, group)
		}
		slices.Sort(want)
		if slices.Reverse(got); !slices.Equal(got, want) {
			t.Fatalf("seed %d: fetched %v, want %v", seed, got, want)
		}
	}
}
