package route

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// TestCapacityNeverSpins: whatever happens to links with a capacity, Advance does all that is due. A reservation on a link
// that lingers must not have the caller loop.
func TestCapacityNeverSpins(t *testing.T) {
	names := []string{"a", "b", "c"}
	for seed := range uint64(300) {
		random, now := rand.New(rand.NewPCG(seed, 0)), time.Unix(1e9, 0)
		table := New(Config{Self: 100, Linger: time.Minute})
		peers := []uint64{11, 12}
		for range 200 {
			link := random.IntN(len(peers))
			peer, name := peers[link], names[random.IntN(len(names))]
			switch random.IntN(8) {
			case 0:
				table.Lose(now, Peer(peer))
				peers[link] += uint64(len(peers)) // a new session
			case 1, 2:
				table.SetLink(now, Peer(peer), Link{ID: peer, Trusted: true, Capacity: 1000})
				if _, err := table.Learn(now, Peer(peer), name, Route{Hops: []uint64{9, peer}}); err != nil {
					t.Fatal(err)
				}
			case 3, 4:
				table.Carry(now, name, random.IntN(2) == 0)
			default:
				table.SetRates(now, map[string]uint64{name: 100 + random.Uint64N(900)})
			}
			now = now.Add(time.Duration(random.Int64N(int64(3 * time.Second))))
			table.Advance(now)
			if next := table.Next(); !next.IsZero() && !next.After(now) {
				t.Fatalf("seed %d: after Advance, something is due since %v", seed, now.Sub(next))
			}
			checkRefused(t, table)
		}
	}
}

// checkRefused compares each link's tally of refused names with the names that are pulled over it.
func checkRefused(t *testing.T, table *Table) {
	t.Helper()
	for _, k := range table.links {
		var want tally
		for _, e := range k.entries {
			if k.Capacity > 0 && e.pulledOver(k) && !slices.Contains(e.booked, k) {
				want.add(e.rate, 1)
			}
		}
		if k.bookings.refused != want {
			t.Fatalf("link %v has refused %+v, want %+v", k.peer, k.bookings.refused, want)
		}
	}
}
