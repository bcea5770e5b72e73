//go:build interop

package interop

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMeshBadLink has the link in the middle of a chain delay packets by 100 ms each way and lose 5 %
// of them, between relays of each make. Broadcasts go over it both ways: everything arrives, late.
func TestMeshBadLink(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	for _, other := range []string{"ours", testrelay.Rust, testrelay.RustOlder} {
		t.Run(other, func(t *testing.T) {
			t.Parallel()
			m, links := startHosts(t, map[string]testrelay.Plan{
				"a": {}, "b": {Dials: []string{"a"}}, "c": {Kind: other, Dials: []string{"b"}}, "d": {Dials: []string{"c"}},
			}, map[string]time.Duration{"c-b": 100 * time.Millisecond})
			links["c-b"].Lose(5)
			fromA, fromD := testproc.Unique("from-a"), testproc.Unique("from-d")
			testrelay.Publish(t, m["a"].Relay, fromA)
			testrelay.Publish(t, m["d"].Relay, fromD)
			m.AwaitEverywhere(t, fromA)
			m.AwaitEverywhere(t, fromD)
			atA, atD := testrelay.Watch(t, m["a"].Relay, fromD), testrelay.Watch(t, m["d"].Relay, fromA)
			for name, v := range map[string]testrelay.Viewer{"a": atA, "d": atD} {
				v.Await(t, 10*testrelay.StreamRate)
				v.Intact(t)
				gap(t, v, "at "+name, time.Time{}, idleTimeout)
			}
		})
	}
}

const (
	// outage is how long links are cut in the long form: beyond every idle timeout, with dials that fail.
	outage = 60 * time.Second
	// idleTimeout is how long a link may be silent until it is given up.
	idleTimeout = 10 * time.Second
	// rerouted is the longest gap for a viewer whose route fails, and undisturbed that for any other.
	rerouted, undisturbed = 1500 * time.Millisecond, time.Second
	// redialled is how long a link may take to come back: no two dials are further apart.
	redialled = 10 * time.Second
)

// TestMeshCut cuts two links in a mesh whose prices differ by direction: what goes from
// a to d is cheap by way of b, what comes back is cheap by way of c. It asserts on time, so it runs alone.
//
//	    b ── e        cut: b to d, b to e
//	  ╱   ╲
//	a       d
//	  ╲   ╱
//	    c
func TestMeshCut(t *testing.T) {
	for _, middle := range []string{"ours", testrelay.Rust} {
		t.Run(middle, func(t *testing.T) {
			m, links := startHosts(t, map[string]testrelay.Plan{
				"a": {}, "b": {Kind: middle, Dials: []string{"a"}}, "c": {Dials: []string{"a"}},
				"d": {Dials: []string{"b?cost=1&egress=50", "c?cost=50&egress=1"}}, "e": {Dials: []string{"b"}},
			}, nil)
			fromA, fromD := testproc.Unique("from-a"), testproc.Unique("from-d")
			testrelay.Publish(t, m["a"].Relay, fromA)
			testrelay.Publish(t, m["d"].Relay, fromD)
			m.AwaitWay(t, m["d"], fromA, "a", "b", "d")
			m.AwaitWay(t, m["a"], fromD, "d", "c", "a")
			m.AwaitWay(t, m["e"], fromA, "a", "b", "e")
			around, unharmed, behind := testrelay.Watch(t, m["d"].Relay, fromA), testrelay.Watch(t, m["a"].Relay, fromD), testrelay.Watch(t, m["e"].Relay, fromA)
			for _, v := range []testrelay.Viewer{around, unharmed, behind} {
				v.Await(t, testrelay.StreamRate)
			}

			cut := time.Now()
			links["d-b"].Cut()
			links["e-b"].Cut()
			m.AwaitWay(t, m["d"], fromA, "a", "c", "d")
			around.Await(t, testrelay.StreamRate)
			if testtool.Long {
				time.Sleep(time.Until(cut.Add(outage)))
			}
			links["d-b"].Mend()
			links["e-b"].Mend()
			mended := time.Now()
			behind.Await(t, testrelay.StreamRate)
			m.AwaitWay(t, m["d"], fromA, "a", "b", "d")
			around.Await(t, testrelay.StreamRate)

			around.Intact(t)
			unharmed.Intact(t)
			gap(t, around, "with a way around, during the cut", cut, rerouted)
			gap(t, around, "with a way around, on return", mended, undisturbed)
			gap(t, unharmed, "on the other way", cut, undisturbed)
			gap(t, behind, "with no other way", cut, mended.Sub(cut)+redialled+rerouted)
		})
	}
}

// TestMeshCutBehindRust cuts the link before moq-relay, which notices only after its idle timeout. Our relay behind it
// sees that the frames have stopped, and takes its other route. It asserts on time, so it runs alone.
func TestMeshCutBehindRust(t *testing.T) {
	m, links := startHosts(t, map[string]testrelay.Plan{
		"o": {}, "a": {Kind: testrelay.Rust, Dials: []string{"o"}}, "b": {Dials: []string{"o?cost=5"}},
		"e": {Dials: []string{"a", "b?cost=5"}},
	}, nil)
	name := testproc.Unique("cam")
	testrelay.Publish(t, m["o"].Relay, name)
	m.AwaitEverywhere(t, name)
	m.AwaitWay(t, m["e"], name, "o", "a", "e")
	v := testrelay.Watch(t, m["e"].Relay, name)
	v.Await(t, 3*testrelay.StreamRate)

	cut := time.Now()
	links["a-o"].Cut()
	m.AwaitWay(t, m["e"], name, "o", "b", "e")
	v.Await(t, testrelay.StreamRate)
	v.Intact(t)
	gap(t, v, "behind moq-relay", cut, 2*rerouted)
}

// gap checks the longest time without a frame that ended after start.
func gap(t *testing.T, v testrelay.Viewer, where string, start time.Time, most time.Duration) {
	t.Helper()
	longest := v.Came.SilenceSince(start)
	t.Logf("longest gap of a viewer %s: %v", where, longest.Round(time.Millisecond))
	if longest > most {
		t.Errorf("a viewer %s had nothing for %v, want at most %v", where, longest, most)
	}
}
