package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestNearOrigin: all edges share the publisher's copy in the south, and lose nothing whichever origin dies. A standby
// at home, which is nearer to most of them, is not used.
func TestNearOrigin(t *testing.T) {
	testtool.Slow(t)
	for costs, links := range map[string]string{
		noPairs:  "east1-east west-east west1-west south-east south1-south",
		allPairs: "east1-east west-east west1-west south-west south1-south",
	} {
		for _, dead := range regions {
			inBubble(t, func(t *testing.T) {
				f := startFleetNear(t, "south", costs)
				f.PublishAs("east", cam, simmesh.Publishing{Cost: 10_000_000}).Spread(regions...)
				time.Sleep(3 * time.Second)
				f.flows(t, links)
				f.outlives(t, dead, 2*time.Second)
			})
		}
	}
}

// TestProtectedAtANearOrigin: the death of an origin other than the publisher's shows nowhere, not even that of home.
func TestProtectedAtANearOrigin(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for name, costs := range map[string]string{"spare links": noPairs, "priced pairs": allPairs} {
		for _, c := range [][2]string{{"south", "east"}, {"south", "west"}, {"west", "east"}, {"west", "south"}} {
			t.Run(name+"/"+c[0]+" without "+c[1], func(t *testing.T) {
				testtool.SlowUnless(t, costs == allPairs && c == [2]string{"south", "east"})
				inBubble(t, func(t *testing.T) {
					f := startFleetNear(t, c[0], costs, protect)
					for _, region := range regions {
						if got := f.Relay(region + "1").Origin().Protection(cam); got != route.Protected {
							t.Errorf("at the edge in the %s: %v", region, got)
						}
					}
					f.outlives(t, c[1], simmesh.Every+100*time.Millisecond)
				})
			})
		}
	}
}

// outlives crashes an origin, and fails unless all viewers get everything with no longer gap.
func (f simFleet) outlives(t *testing.T, dead string, gap time.Duration) {
	t.Helper()
	f.Relay(dead).Crash()
	time.Sleep(12 * time.Second) // beyond the idle timeout of its sessions
	for region, v := range f.viewers {
		if got := v.Tally(f.publisher); got.Longest > gap || got.Resets > 0 || len(got.Missing) > 0 || v.Since(f.publisher, time.Now().Add(-time.Second)) == 0 {
			t.Errorf("without the %s origin the viewer in the %s got %+v", dead, region, got)
		}
	}
}
