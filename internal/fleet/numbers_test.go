package fleet

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// TestAlertNumbers: an instance goes on from what another one has told the operator.
func TestAlertNumbers(t *testing.T) {
	var got []string
	s := newSim(t, load(t, "two.json"), func(_ time.Time, a Alert) { got = append(got, describe(a)) })
	for _, id := range s.ids() {
		s.start(id)
	}
	s.run(time.Minute)
	want := func(what string, alerts ...string) {
		t.Helper()
		if !slices.Equal(got, alerts) {
			t.Errorf("%s: alerts %q, want %q", what, got, alerts)
		}
		got = nil
	}
	reported := func(kind AlertType, node, region string, seq uint64) {
		s.state.MarkDelivered(s.now, []Alert{{Type: kind, Node: node, Region: region, At: clock(s.now), Seq: seq}})
	}
	pass := func(d time.Duration) {
		s.sleep(d)
		s.state.Slept(s.now)
	}

	// Both notice it, the other one first.
	s.agents["west-edge1"].on = false
	s.run(5 * time.Second)
	reported(RelayDown, "west-edge1", "west", 7)
	reported(RegionDown, "", "west", 3)
	s.run(10 * time.Second)
	want("noticed by both", "relay.down west-edge1: no heartbeat, last beat 6s ago", "region.down west: no edge takes viewers")
	reported(RelayDown, "west-edge1", "west", 7)
	reported(RegionDown, "", "west", 3)
	s.run(2 * Quiet)
	s.start("west-edge1")
	s.run(Quiet)
	want("its end", "relay.up west-edge1 #8", "region.up west #4")

	// This one is frozen while the other one tells it.
	s.run(Quiet)
	s.agents["west-edge1"].on = false
	pass(Quiet)
	at := s.now.Add(-Quiet / 2)
	s.state.MarkDelivered(s.now, []Alert{{Type: RelayDown, Node: "west-edge1", At: at, Seq: 9}, {Type: RegionDown, Region: "west", At: at, Seq: 5}})
	s.run(3 * Quiet)
	want("told while it was frozen")
	s.start("west-edge1")
	s.run(Quiet)
	want("its end", "relay.up west-edge1 #10", "region.up west #6")

	// Two within a second come in any order.
	s.run(Quiet)
	at = clock(s.now.Add(-s.file.DownAfter))
	s.state.MarkDelivered(s.now, []Alert{{Type: RelayUp, Node: "west-edge1", At: at, Seq: 12}, {Type: RelayDown, Node: "west-edge1", At: at, Seq: 11}})
	s.run(2 * Quiet)
	want("told that it was down and is up")
}

// TestRecallReachesBack: what the operator knows is not told again, however much he was told since.
func TestRecallReachesBack(t *testing.T) {
	past := []Alert{{Type: RelayDown, Node: "west-edge1", Region: "west", At: begin.Add(-time.Hour)}}
	for n := range uint64(2 * MaxAlerts) {
		past = append(past, Alert{Type: RelayUp, Node: "east-edge1", Region: "east", At: begin.Add(-time.Minute), Seq: n})
	}
	s := NewState(begin, load(t, "two.json"))
	s.Recall(past)
	for _, a := range s.Advance(begin.Add(StartGrace)) {
		if a.Node == "west-edge1" {
			t.Errorf("told again: %s", describe(a))
		}
	}
}

// TestAccountsGiveWay: a relay that is lost with all its publishers is still on the list.
func TestAccountsGiveWay(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	publishers := make(map[string]int)
	for n := range 2 * MaxAlerts {
		publishers[fmt.Sprintf("tn_%d", n)] = 1
	}
	s.agents["east-origin"].beat.Publishers = publishers
	for _, id := range s.ids() {
		s.start(id)
	}
	s.run(Quiet)
	s.agents["east-origin"].on = false
	s.run(Quiet)
	listed := make(map[AlertType]int)
	for _, a := range s.state.Overview(s.now).Alerts {
		listed[a.Type]++
	}
	if listed[RelayDown] != 1 || listed[RegionDown] != 1 || listed[PublisherGone] != MaxAlerts-2 {
		t.Errorf("listed are %v", listed)
	}
}
