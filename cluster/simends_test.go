package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// TestEndIsHeardOnce: 34 relays with few links of 1 to 103 ms. Each client of each relay hears of the end of a
// broadcast and of nothing before, whether the relays know each other by credentials or not.
func TestEndIsHeardOnce(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for name, public := range map[string]bool{"peers": false, "public": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				rng := rand.New(rand.NewPCG(34, 1))
				m := simmesh.Prepare(t, latency, sparse(rng, 34)...)
				for _, l := range m.Links() {
					l.Delay(time.Duration(1+rng.IntN(103)) * time.Millisecond)
				}
				if public {
					m.Public()
				}
				m.Start()
				for range 5 {
					endsOnce(t, m, m.Relays()[rng.IntN(34)])
				}
			})
		})
	}
}

// endsOnce publishes a broadcast at a relay and withdraws it.
func endsOnce(t *testing.T, m *simmesh.Mesh, at *simmesh.Relay) {
	t.Helper()
	p := m.Publish(at.Name(), cam)
	everywhere(t, m, cam, 5*time.Second)
	m.Quiet(20 * time.Second)
	var watchers []*moq.Watcher
	for _, r := range m.Relays() {
		w := r.Origin().Watch(cam, moq.Reader{})
		defer w.Close()
		changes(w)
		watchers = append(watchers, w)
	}
	p.Withdraw()
	begun, stale := time.Now(), 0
	heard := make([]map[moq.Change]int, len(watchers))
	m.Until(5*time.Second, func() bool {
		gone := true
		for i, w := range watchers {
			for c, n := range changes(w) {
				if heard[i] == nil {
					heard[i] = make(map[moq.Change]int)
				}
				heard[i][c] += n
			}
			gone = gone && heard[i][moq.Ended] > 0
		}
		return gone
	})
	took := time.Since(begun)
	m.Quiet(20 * time.Second)
	for i, w := range watchers {
		late := changes(w)
		if len(heard[i]) != 1 || heard[i][moq.Ended] != 1 || len(late) > 0 {
			stale++
			t.Errorf("a client of %s heard %v, then %v", m.Relays()[i].Name(), heard[i], late)
		}
	}
	t.Logf("published at %s: gone everywhere after %v, %d of %d clients heard more than the end", at.Name(), took, stale, len(watchers))
	p.Leave()
}

// sparse are the links of a mesh in which most relays have two or three.
func sparse(rng *rand.Rand, relays int) (links []string) {
	accepted := make(map[[2]int]bool)
	add := func(a, b int) {
		if a > b {
			a, b = b, a
		}
		if a == b || accepted[[2]int{a, b}] {
			return
		}
		accepted[[2]int{a, b}] = true
		links = append(links, fmt.Sprintf("r%d-r%d", a, b))
	}
	for a := 1; a < relays; a++ {
		add(a, max(0, a-1-rng.IntN(4)))
	}
	for range relays / 2 {
		add(rng.IntN(relays), rng.IntN(relays))
	}
	return links
}
