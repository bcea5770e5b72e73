package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestCutOffForAMoment: after some seconds without a network, an instance gives relays time to report before it
// considers them lost.
func TestCutOffForAMoment(t *testing.T) {
	const tick = boardPeriod
	for name, tt := range map[string]struct {
		back time.Duration // when that happens, after the last heartbeat
		beat bool          // it learns this from an agent, not from the webhook
		lost time.Duration // when alerts about the others are raised
	}{
		"one agent is back":         {6*time.Second + tick, true, 6*time.Second + tick + fleet.Forgiven},
		"one is, and others late":   {5 * time.Second, true, 5*time.Second + fleet.Forgiven},
		"the webhook is reached":    {6*time.Second + tick, false, 6*time.Second + tick + fleet.Forgiven},
		"it was never out of reach": {3*time.Second + tick, false, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := fleetSettings(t)
			cfg.FleetFile = write(t, "fleet.json", strings.Replace(twoRegions, patient, "", 1))
			s, err := New(t.Context(), cfg, discard) // the server is not running: the test controls the time
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			var after time.Duration
			var alerted []time.Duration
			s.board.alert = func(all []fleet.Alert) {
				for range all {
					alerted = append(alerted, after)
				}
			}
			began := time.Now()
			beat := func(nodes ...string) {
				for _, node := range nodes {
					if _, _, err := s.board.beat(began.Add(after), heartbeat.Beat{Node: node, RelayOK: true}, 0); err != nil {
						t.Fatal(err)
					}
				}
			}
			beat(allNodes...)
			for ; after < 30*time.Second; after += tick {
				if tt.beat && after >= tt.back {
					beat("east-origin")
				}
				switch after { // as noticeIsolation does
				case 3 * time.Second:
					s.board.isolate(began.Add(after), true)
				case tt.back:
					s.board.isolate(began.Add(after), false)
				}
				s.board.advance(began.Add(after))
			}
			if len(alerted) == 0 || slices.ContainsFunc(alerted, func(at time.Duration) bool { return at != tt.lost }) {
				t.Errorf("alerts after %v, want them after %v", alerted, tt.lost)
			}
		})
	}
}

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
	i.s.board.isolate(now, true)
	sweep(5 * time.Minute)
	next := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	i.s.board.isolate(now, false)
	sweep(6 * time.Minute)
	i.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+next.Ticket+`"}`).want(200)
}
