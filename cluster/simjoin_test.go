package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestAllJoinAtOnce has viewers come to all relays of a mesh within a moment, in the middle of a group. Subscriptions
// begin, change and move then, all the way up; nobody loses a group, or the end of one, that has begun to come.
func TestAllJoinAtOnce(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	rounds := testtool.Rounds(4, 8, 20)
	for name, links := range map[string][]string{
		"chain":   {"b-a", "c-b", "d-c"},
		"diamond": {"b-a", "c-a", "d-b", "d-c"},
		"ring":    {"a-b", "b-c", "c-d", "d-a"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				rng := rand.New(rand.NewPCG(3, 4))
				m := simmesh.New(t, latency/4, links...)
				for round := range rounds {
					path := fmt.Sprint("live/", round)
					p := m.Publish([]string{"a", "b", "c", "d"}[round%4], path)
					time.Sleep(time.Duration(500+rng.IntN(100)) * time.Millisecond)
					viewers := map[string]*simmesh.Viewer{}
					for _, at := range rng.Perm(4) {
						viewers[m.Relays()[at].Name()] = m.Subscribe(m.Relays()[at].Name(), path)
						time.Sleep(time.Duration(rng.IntN(30)) * time.Millisecond)
					}
					time.Sleep(3 * time.Second)
					for at, v := range viewers {
						if got := v.Tally(p); len(got.Missing)+len(got.Cut)+got.Resets > 0 || got.Whole < 25 {
							t.Errorf("round %d: the viewer at %s got %+v", round, at, got)
						}
					}
					p.Leave()
				}
			})
		})
	}
}
