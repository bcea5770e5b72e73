package interop

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMeshBadLink has the link in the middle of a chain delay packets by 100 ms each way and lose 5 %
// of them, between relays of each make. Broadcasts go over it both ways: everything arrives, late.
func TestMeshBadLink(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"ours", rust, rustOlder} {
		t.Run(other, func(t *testing.T) {
			t.Parallel()
			m, links := startHosts(t, map[string]plan{
				"a": {}, "b": {dials: []string{"a"}}, "c": {kind: other, dials: []string{"b"}}, "d": {dials: []string{"c"}},
			}, map[string]time.Duration{"c-b": 100 * time.Millisecond})
			links["c-b"].Lose(5)
			fromA, fromD := unique("from-a"), unique("from-d")
			publish(t, m["a"].relay, fromA)
			publish(t, m["d"].relay, fromD)
			m.awaitEverywhere(t, fromA)
			m.awaitEverywhere(t, fromD)
			atA, atD := watch(t, m["a"].relay, fromD), watch(t, m["d"].relay, fromA)
			for name, v := range map[string]viewer{"a": atA, "d": atD} {
				v.await(t, 10*streamRate)
				v.intact(t)
				v.gap(t, "at "+name, time.Time{}, 0)
			}
		})
	}
}

const (
	// outage is how long links are cut in the long form: beyond every idle timeout, with dials that fail.
	outage = 60 * time.Second
	// silent is how long a link may say nothing until it is given up: 10 s from the first packet
	// without an answer, which is a keep-alive after 3 s at the latest.
	silent = 13 * time.Second
	// redialled is how long a link may take to come back: no two dials are further apart.
	redialled = 10 * time.Second
)

// TestMeshCut cuts two links in a mesh whose prices differ by direction: what goes from
// a to d is cheap by way of b, what comes back is cheap by way of c.
//
//	    b ── e        cut: b to d, b to e
//	  ╱   ╲
//	a       d
//	  ╲   ╱
//	    c
func TestMeshCut(t *testing.T) {
	t.Parallel()
	for _, middle := range []string{"ours", rust} {
		t.Run(middle, func(t *testing.T) {
			t.Parallel()
			m, links := startHosts(t, map[string]plan{
				"a": {}, "b": {kind: middle, dials: []string{"a"}}, "c": {dials: []string{"a"}},
				"d": {dials: []string{"b?cost=1&egress=50", "c?cost=50&egress=1"}}, "e": {dials: []string{"b"}},
			}, nil)
			fromA, fromD := unique("from-a"), unique("from-d")
			publish(t, m["a"].relay, fromA)
			publish(t, m["d"].relay, fromD)
			m.awaitWay(t, m["d"], fromA, "a", "b", "d")
			m.awaitWay(t, m["a"], fromD, "d", "c", "a")
			m.awaitWay(t, m["e"], fromA, "a", "b", "e")
			around, unharmed, behind := watch(t, m["d"].relay, fromA), watch(t, m["a"].relay, fromD), watch(t, m["e"].relay, fromA)
			for _, v := range []viewer{around, unharmed, behind} {
				v.await(t, streamRate)
			}

			cut := time.Now()
			links["d-b"].Cut()
			links["e-b"].Cut()
			m.awaitWay(t, m["d"], fromA, "a", "c", "d")
			around.await(t, streamRate)
			if testtool.Long {
				time.Sleep(time.Until(cut.Add(outage)))
			}
			links["d-b"].Mend()
			links["e-b"].Mend()
			mended := time.Now()
			behind.await(t, streamRate)
			m.awaitWay(t, m["d"], fromA, "a", "b", "d")
			around.await(t, streamRate)

			around.intact(t)
			unharmed.intact(t)
			around.gap(t, "with a way around, during the cut", cut, silent)
			around.gap(t, "with a way around, on return", mended, 0)
			unharmed.gap(t, "on the other way", cut, 0)
			behind.gap(t, "with no other way", cut, outage+redialled)
		})
	}
}

// busy is what a busy machine may add to a gap. A link that is given up costs no less.
const busy = 10 * time.Second

// gap logs the longest time without a frame that ended after start, and in the long form fails where it is
// longer than the timers say.
func (v viewer) gap(t *testing.T, where string, start time.Time, most time.Duration) {
	t.Helper()
	longest := v.came.silenceSince(start)
	t.Logf("longest gap of a viewer %s: %v", where, longest.Round(time.Millisecond))
	if testtool.Long && longest > most+busy {
		t.Errorf("a viewer %s had nothing for %v, want about %v", where, longest, most)
	}
}
