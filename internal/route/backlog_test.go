package route

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// twoLinks returns a table whose names come over link 1, and at a higher price over link 2.
func twoLinks(cfg Config, now time.Time, names int) *Table {
	t := New(cfg)
	for p := range Peer(2) {
		t.SetLink(now, p+1, Link{ID: uint64(p + 1), Trusted: true})
		for i := range names {
			_, _ = t.Learn(now, p+1, fmt.Sprint(i), Route{Hops: []uint64{7, uint64(p + 1)}, Warm: uint64(p), Cold: uint64(p)})
		}
	}
	return t
}

func TestCarriedNamesAreReviewedFirst(t *testing.T) {
	now := time.Unix(1000, 0)
	table := twoLinks(Config{Self: 99, Batch: 10}, now, 100)
	table.Carry(now, "0", true)
	changes := table.Lose(now, 1)
	if len(changes) != 10 || changes[0] != (Change{Name: "0", Serving: true}) || table.Backlog() != 90 {
		t.Fatalf("%d names wait after the changes %v", table.Backlog(), changes)
	}
	for range 9 {
		if next := table.Next(); !next.Equal(now) {
			t.Fatalf("the backlog is due at %v, want %v", next, now)
		}
		changes = append(changes, table.Advance(now)...)
	}
	if changes = sorted(changes); len(changes) != 100 || table.Backlog() != 0 {
		t.Errorf("%d names have changed and %d wait", len(changes), table.Backlog())
	}
}

// TestBatchesEndAsOneCallDoes: names come and go while others wait for their review.
func TestBatchesEndAsOneCallDoes(t *testing.T) {
	const names = 40
	for seed := range uint64(200) {
		settle := func(batch int) (serving []Peer) {
			random, now := rand.New(rand.NewPCG(seed, 0)), time.Unix(1000, 0)
			table := twoLinks(Config{Self: 99, Batch: batch, Linger: time.Duration(seed%2) * time.Second}, now, names)
			for step := range 150 {
				name := fmt.Sprint(random.IntN(names))
				switch n := random.IntN(20); {
				case step == 50:
					table.Lose(now, 1)
				case n == 0:
					p := Peer(1 + random.IntN(2))
					if step < 50 || p == 2 {
						table.SetLink(now, p, Link{ID: uint64(p), Trusted: true, Own: PriceOf(random.Uint64N(4))})
					}
				case n == 1:
					table.Advance(now)
				case n < 12:
					table.Withdraw(now, 2, name)
				default:
					_, _ = table.Learn(now, 2, name, Route{Hops: []uint64{8, 2}})
				}
			}
			for !table.Next().IsZero() {
				table.Advance(table.Next())
			}
			for i := range names {
				c, _ := table.Serving(fmt.Sprint(i))
				serving = append(serving, c.Peer)
			}
			return append(serving, Peer(len(table.names)), Peer(len(table.links)))
		}
		if got, want := settle(3), settle(0); !slices.Equal(got, want) {
			t.Fatalf("seed %d: sources, names and links are\n%v, want\n%v", seed, got, want)
		}
	}
}
