package control

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestSeatWhileCutOff: viewers who got a seat while the instance was cut off count as connected.
func TestSeatWhileCutOff(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
	i.beatAll(1)
	for _, node := range allNodes {
		i.beat(heartbeat.Beat{Node: node, Seq: 2, Live: &heartbeat.Live{}})
	}
	now := time.Now()
	sweep := func(after time.Duration) {
		t.Helper()
		if err := i.s.endSeats(t.Context(), now.Add(after)); err != nil {
			t.Fatal(err)
		}
	}
	i.s.tracker.Isolate(now, true)
	sweep(5 * time.Minute)
	next := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	i.s.tracker.Isolate(now, false)
	sweep(6 * time.Minute)
	i.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+next.Ticket+`"}`).want(200)
}
