package ingress

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
)

// idleSource is a source that nobody reads.
type idleSource struct{ moq.Source }

// A relay without room still answers the request for a track's info, often after it has refused the subscription.
func TestAnswerDoesNotUndoARefusal(t *testing.T) {
	const path, publisher = "cam", 9
	o := moq.NewOrigin(1, moq.NewCache(0))
	announce := func(relay, price uint64) *moq.Neighbour {
		n := o.Join(time.Now(), route.Link{ID: relay})
		n.Announce(time.Now(), path, &idleSource{}, route.Route{Hops: []uint64{publisher, relay}, Warm: price, Cold: price})
		return n
	}
	const cheap, dear = 2, 3
	w := NewWatchdog(announce(cheap, 1), path, time.Hour, func(string) { t.Error("the route counts as silent") })
	announce(dear, 100)
	expectRoute := func(when string, want uint64) {
		t.Helper()
		for _, c := range o.Explain(path) {
			if (c.State == route.Serving) != (c.Link.ID == want) {
				t.Errorf("%s, the route over relay %d is %v", when, c.Link.ID, c.State)
			}
		}
	}
	answered := w.Request()
	expectRoute("at first", cheap)
	w.Heard()
	w.Refused()
	expectRoute("after the refusal", dear)
	answered()
	expectRoute("after the answer", dear)
}
