package fleet

import (
	"maps"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestAlertID: two instances of the API give an event one id, wherever the full hour is and though one of them
// was frozen and notices it later; events have ids of their own.
func TestAlertID(t *testing.T) {
	testtool.Slow(t)
	hour := begin.Truncate(time.Hour).Add(time.Hour)
	ids := func(at time.Time, frozen time.Duration) map[string]string {
		got := make(map[string]string)
		s := newSim(t, load(t, "two.json"), func(_ time.Time, a Alert) {
			got[describe(Alert{Type: a.Type, Node: a.Node, Region: a.Region, Scope: a.Scope, Seq: a.Seq})] = a.ID()
		})
		until := func(end time.Time) { t.Helper(); s.run(end.Sub(s.now)) }
		s.now = at.Add(-time.Minute)
		s.state = NewState(s.now, s.file)
		s.agents["west-edge1"].beat.Publishers = map[string]int{"tn_a": 1}
		for _, id := range s.ids() {
			s.start(id)
		}
		until(at)
		s.agents["west-edge1"].on = false
		if frozen > 0 {
			s.sleep(frozen)
			s.state.Slept(s.now)
		}
		until(at.Add(3 * Quiet))
		s.start("west-edge1")
		until(at.Add(4 * Quiet))
		return got
	}
	for before := time.Duration(0); before <= time.Minute; before += 500 * time.Millisecond {
		at := hour.Add(-before)
		one, other := ids(at, 0), ids(at, 20*time.Second)
		if !maps.Equal(one, other) {
			t.Fatalf("%v before the hour: one says %v, the other %v", before, one, other)
		}
		different := make(map[string]bool)
		for _, id := range one {
			different[id] = true
		}
		if len(one) != 6 || len(different) != len(one) {
			t.Fatalf("ids of the loss and the return of a relay, its region and its publisher: %v", one)
		}
	}
	down := Alert{Type: RelayDown, Node: "a", At: hour, Since: hour}
	if again := (Alert{Type: RelayDown, Node: "a", At: hour.Add(time.Hour), Since: hour.Add(time.Hour)}); again.ID() == down.ID() {
		t.Error("a later event whose number nobody remembers has the same id")
	}
	if got := (Alert{Type: RelayDown, Node: "west-edge1", At: begin, Since: begin.Add(-6 * time.Second), Seq: 7}).ID(); got != "msg_69c393214b7713c4437f235f1a63fa40" {
		t.Errorf("another id than in earlier releases: %s", got)
	}
}
