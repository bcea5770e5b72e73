package fleet

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestSlept: agents that come back as late as they may after a pause of the API are not alerted
// of, however short it was, nor is a publisher who went to another relay meanwhile.
func TestSlept(t *testing.T) {
	for _, pause := range []time.Duration{3 * time.Second, 6 * time.Second, 30 * time.Second, time.Hour} {
		s, now := NewState(begin, load(t, "two.json")), begin
		beat := func(seq uint64, publishes string) {
			for _, id := range []string{"east-origin", "east-edge1", "west-origin", "west-edge1"} {
				b := heartbeat.Beat{Node: id, Seq: seq, RelayOK: true}
				if id == publishes {
					b.Publishers = map[string]int{"tn_a": 1}
				}
				alerts, err := s.Beat(now, b)
				if err != nil || len(alerts) > 0 {
					t.Fatalf("%v after a pause of %v: %v, %v", now.Sub(begin)-pause, pause, alerts, err)
				}
				if seq > 1 {
					now = now.Add(Forgiven / 4)
				}
				if alerts := s.Advance(now); len(alerts) > 0 {
					t.Fatalf("%v after a pause of %v: %v", now.Sub(begin)-pause, pause, alerts)
				}
			}
		}
		beat(1, "east-origin")
		now = now.Add(pause)
		s.Slept(now)
		beat(2, "west-edge1")
	}
}
