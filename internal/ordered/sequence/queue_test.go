package sequence

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var errLacks = errors.New("not found")

// driver reads groups of one frame from a queue, and answers its fetches at once.
type driver struct {
	*Queue[int]
	now   time.Time
	has   func(group uint64) bool
	read  []uint64
	asked []uint64
	gaps  []Gap
}

func newDriver(p Policy, has func(uint64) bool) *driver {
	return &driver{Queue: New[int](p), now: time.Unix(1, 0), has: has}
}

func nothing(uint64) bool { return false }

// wait lets time pass, and then does all that is due.
func (d *driver) wait(pause time.Duration) {
	d.now = d.now.Add(pause)
	for d.step() {
	}
}

func (d *driver) step() (more bool) {
	for s := range d.Readable(d.now) {
		d.read = append(d.read, s.Group())
		d.Deliver(s, 0)
		d.Remove(s)
		return true
	}
	if s, _ := d.Fetch(d.now); s != nil {
		d.asked = append(d.asked, s.Group())
		if d.has(s.Group()) {
			d.Found(d.now, s)
		} else {
			d.Fail(d.now, s, errLacks, true)
		}
		return true
	}
	v := d.GiveUp(d.now, Pressure[int]{})
	if v.OK {
		d.gaps = append(d.gaps, v.Gap)
	}
	return v.OK
}

func (d *driver) arrive(groups ...uint64) {
	for _, n := range groups {
		d.Arrive(d.now, n)
		d.wait(0)
	}
}

var archive = Policy{Deadline: 30 * time.Second, Unordered: true, Fetches: 8, FetchAfter: 2 * time.Second}

func TestLongGapCostsFewFetches(t *testing.T) {
	d := newDriver(archive, nothing)
	if d.arrive(1, 1_000_000, 999_998); d.asked != nil {
		t.Errorf("asked for %v, which may be on their way", d.asked)
	}
	if d.wait(archive.FetchAfter); !slices.Equal(d.asked, []uint64{999_999, 999_997, 999_996, 999_995}) {
		t.Errorf("asked for %v", d.asked)
	}
	if d.arrive(999_997); d.gaps != nil {
		t.Errorf("lost at once: %v", d.gaps)
	}
	d.wait(archive.Deadline)
	want := []Gap{{First: 2, Last: 999_996}, {First: 999_999, Last: 999_999, Err: errLacks}}
	if !slices.Equal(d.gaps, want) {
		t.Errorf("lost %v, want %v", d.gaps, want)
	}
}

func TestNumbersThatLeapAreNoLoss(t *testing.T) {
	d := newDriver(archive, nothing)
	for i := range uint64(5000) {
		d.arrive(2000 * i) // milliseconds
		d.wait(archive.FetchAfter)
	}
	if len(d.asked) > sparseSteps*maxRefusals || d.Len() > 0 || len(d.passed) > maxHoles {
		t.Errorf("%d fetches, %d slots, %d gaps remembered", len(d.asked), d.Len(), len(d.passed))
	}
}

// A publisher sends what it has newest first, and a busy one in any order. Whichever groups fail to come are fetched.
func TestShuffledStartLeavesNoHoleUnseen(t *testing.T) {
	for seed := range uint64(200) {
		d := newDriver(archive, func(uint64) bool { return true })
		var order []uint64
		for _, n := range rand.New(rand.NewPCG(seed, 0)).Perm(40) {
			order = append(order, uint64(n))
		}
		d.arrive(order[6:]...)
		d.Expect(d.now, 0)
		d.End(d.now, 40)
		d.wait(0)
		want := slices.Sorted(slices.Values(order[:6]))
		if slices.Reverse(d.asked); !slices.Equal(d.asked, want) {
			t.Fatalf("seed %d: fetched %v, want %v", seed, d.asked, want)
		}
	}
}

// A publisher keeps the newest groups, so a hole can be filled in part.
func TestOrderedReaderFetchesTheTopOfAHole(t *testing.T) {
	d := newDriver(Policy{Deadline: time.Second, Fetches: 8}, func(group uint64) bool { return group >= 900 })
	d.arrive(0, 1000)
	d.wait(time.Second)
	want := []Gap{{First: 1, Last: 899, Err: errLacks}}
	if len(d.read) != 102 || len(d.asked) > 100+2*maxRefusals || !slices.Equal(d.gaps, want) {
		t.Errorf("%d groups after %d fetches, and the gaps %v", len(d.read), len(d.asked), d.gaps)
	}
}

// Whatever arrives when, each number is read or reported, no group is read twice, and an ordered reader keeps the
// order.
func TestEveryNumberIsReadOrReported(t *testing.T) {
	const groups = 60
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 1))
		p := Policy{Deadline: time.Second, Grace: time.Second, FetchAfter: time.Second / 2, Fetches: random.IntN(3) * 4}
		p.Unordered, p.Sparse = random.IntN(2) == 0, random.IntN(4) == 0
		d := newDriver(p, func(group uint64) bool { return (group+seed)%3 == 0 })
		d.Expect(d.now, 0)
		for i := range groups {
			group := uint64(min(i+random.IntN(6), groups-1))
			if s := d.Arrive(d.now, group); s != nil && random.IntN(5) == 0 {
				d.Break(d.now, s, errLacks, random.IntN(2) == 0)
			}
			d.wait(time.Duration(random.IntN(400)) * time.Millisecond)
		}
		d.End(d.now, groups)
		d.wait(0)
		sorted := slices.Compact(slices.Sorted(slices.Values(d.read)))
		if d.Len() > 0 || len(sorted) != len(d.read) || !p.Unordered && !slices.Equal(sorted, d.read) {
			t.Fatalf("seed %d: read %v, and %d slots are left", seed, d.read, d.Len())
		}
		for n := range uint64(groups) {
			reported := slices.ContainsFunc(d.gaps, func(g Gap) bool { return g.First <= n && n <= g.Last })
			if !reported && !slices.Contains(d.read, n) {
				t.Fatalf("seed %d: group %d has vanished; read %v, gaps %v", seed, n, d.read, d.gaps)
			}
		}
	}
}
