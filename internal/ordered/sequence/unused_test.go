package sequence

import (
	"errors"
	"slices"
	"testing"
	"time"
)

// tens declares all numbers unused but the multiples of ten.
func tens(from uint64) (first, last uint64, ok bool) { return from/10*10 + 1, from/10*10 + 9, true }

// holeUpTo100 returns a queue that has delivered group 0, and has group 100.
func holeUpTo100(now time.Time) *Queue[int] {
	q := New[int](Policy{Deadline: 3 * time.Second, Grace: time.Second, Fetches: 4})
	s := q.Arrive(now, 0)
	q.Deliver(s, 0)
	q.Remove(s)
	q.Arrive(now, 100)
	return q
}

func TestGroupsBetweenUnusedNumbersAreFetchedSideBySide(t *testing.T) {
	now := time.Now()
	q := holeUpTo100(now)
	q.Declare(tens)
	var got []uint64
	for s, _ := q.Fetch(now); s != nil; s, _ = q.Fetch(now) {
		got = append(got, s.Group())
	}
	if !slices.Equal(got, []uint64{10, 20, 30, 40}) {
		t.Errorf("the groups %v are fetched", got)
	}
}

// The declaration comes after the reader has tried the numbers at both ends of a hole.
func TestLateDeclaration(t *testing.T) {
	for _, refused := range []bool{true, false} {
		now := time.Now()
		q := holeUpTo100(now)
		for range 12 {
			if s, _ := q.Fetch(now); s != nil {
				q.Fail(now, s, errors.New("no such group"), refused)
			}
		}
		q.Declare(tens)
		for v := q.GiveUp(now, Pressure[int]{}); v.OK; v = q.GiveUp(now, Pressure[int]{}) {
			if !v.Gap.Declared {
				t.Errorf("refused %t: the gap %+v", refused, v.Gap)
			}
		}
		if s, _ := q.Fetch(now); s == nil || s.Group() != 10 {
			t.Errorf("refused %t: %+v is fetched, want group 10", refused, s)
		}
	}
}

// Each fetch takes one number from a hole, and the reader gives up one at a time. That must not go through the whole hole.
func TestHoleIsGivenUpWhileItIsFetched(t *testing.T) {
	for name, pressure := range map[string]Pressure[int]{"stale": {Stale: func(int) bool { return true }}, "full": {Full: true}} {
		now := time.Now()
		q := holeUpTo100(now)
		fetches := 0
		for q.Len() > 1 {
			for s, _ := q.Fetch(now); s != nil; s, _ = q.Fetch(now) {
				fetches++
			}
			q.GiveUp(now, pressure)
		}
		if fetches > 3*maxRefusals {
			t.Errorf("%s: %d fetches", name, fetches)
		}
	}
}
