//go:build timing

package timing

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestFirstPicture counts the round trips from the player's first packet to its first picture: two for the session, one
// for the catalog and the announcement, one for the track, and those that a large key frame takes.
func TestFirstPicture(t *testing.T) {
	const rtt, target = 200 * time.Millisecond, 5.5
	r := testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("first") + ".hang"
	testmedia.Publish(t, r, name, testmedia.ClockSource(t, testmedia.TwoRenditions...))
	r.AwaitAnnounced(t, name)
	link := testrelay.NewProxy(t, r.Addr)
	link.Reshape(netpath.Shape{Delay: rtt / 2})
	p := testbrowser.Shared(t).Open(t, "first", map[string]string{"src": "https://" + link.Addr() + "/" + name, "certificate": r.Fingerprint})
	p.Wait(t, "Boolean(window.firstPicture)", nil)
	var trips []float64
	for range 5 {
		var took float64
		p.Evaluate(t, "window.firstPicture()", &took)
		trips = append(trips, took/float64(rtt.Milliseconds()))
	}
	slices.Sort(trips)
	t.Logf("round trips: %.2f", trips)
	if median := trips[len(trips)/2]; median < 4 || median > target {
		t.Errorf("the first picture took %.1f round trips, want 4 to %.1f", median, target)
	}
}
