package control

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestPublishersOutliveARestart: a new process notices publishers that left while none was running.
func TestPublishersOutliveARestart(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	i.beat(heartbeat.Beat{Node: "east-origin", Seq: 1, Publishers: map[string]int{"tn_b": 2, "tn_a": 1}})
	i.stop()
	want := map[string][]string{"east-origin": {"tn_a", "tn_b"}}
	if diff := cmp.Diff(want, start(t, cfg).s.tracker.Publishing()); diff != "" {
		t.Error(diff)
	}
}
