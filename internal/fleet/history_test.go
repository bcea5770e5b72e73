package fleet

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// tale is a fleet's events, a word or two for each.
func tale(s *State, now time.Time) string {
	var all []string
	for _, e := range s.Status(now).Events {
		span := "on"
		if e.Until != nil {
			span = e.Until.Sub(e.At).String()
		}
		all = append(all, fmt.Sprintf("%s %s %s %s ×%d", e.Node, e.Status, span, e.Reason, max(e.Times, 1)))
	}
	return strings.Join(all, "; ")
}

func startAll(s *sim, ids ...string) {
	for _, id := range ids {
		s.start(id)
	}
}

// Events say at once what the relays are shown as, where alerts are gathered for a minute.
func TestEventsFollowTheState(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	startAll(s, "east-origin", "east-edge1", "west-origin", "west-edge1")
	s.run(10 * time.Second)
	check := func(want, headline string) {
		t.Helper()
		d := s.state.Status(s.now)
		if got := tale(s.state, s.now); got != want || d.Headline() != headline {
			t.Errorf("%v: %q, events %q; want %q, %q", s.now.Sub(begin), d.Headline(), got, headline, want)
		}
		for _, r := range d.Regions {
			for _, n := range r.Nodes {
				goesOn := strings.Contains(tale(s.state, s.now), n.ID+" "+string(n.Status)+" on")
				if goesOn != (n.Status == Down || n.Status == Saturated) {
					t.Errorf("%s is %s, and the events say %q", n.ID, n.Status, want)
				}
			}
		}
	}
	check("", "All relays work")
	s.agents["west-edge1"].on = false
	s.run(10 * time.Second)
	check("west-edge1 down on no heartbeat ×1", "Working, but 1 of 4 relays is down")
	s.agents["west-edge1"].on = true
	s.run(4 * time.Second)
	check("west-edge1 down 4s no heartbeat ×1", "All relays work")
	s.agents["west-edge1"].on = false // again within a minute
	s.run(10 * time.Second)
	check("west-edge1 down on no heartbeat ×2", "Working, but 1 of 4 relays is down")
	s.agents["west-edge1"].on = true
	s.run(2 * time.Minute)
	s.agents["west-edge1"].beat.Admission = &heartbeat.Admission{Enabled: true, Saturated: true}
	s.run(4 * time.Second)
	check("west-edge1 saturated on too busy for new viewers ×1; west-edge1 down 18s no heartbeat ×2", "Working, but 1 of 4 relays is full")
	if err := s.state.Cordon(s.now, "east-edge1", true); err != nil {
		t.Fatal(err)
	}
	s.run(time.Second)
	if got, want := s.state.Status(s.now).Headline(), "Full: no relay takes new viewers"; got != want {
		t.Errorf("with one edge full and the other cordoned: %q, want %q", got, want)
	}
}

// After a restart the events go on from what was alerted. Until a relay is heard from they claim nothing.
func TestEventsAfterARestart(t *testing.T) {
	f := load(t, "two.json")
	s := newSim(t, f, func(time.Time, Alert) {})
	s.state.Recall([]Alert{
		{Type: RelayDown, Node: "east-edge1", Reason: "clock is off: 2m0s behind", At: begin.Add(-10 * time.Minute)},
		{Type: RelayDown, Node: "west-edge1", Reason: "no heartbeat", At: begin.Add(-3 * time.Minute)},
		{Type: RelayUp, Node: "east-edge1", At: begin.Add(-5 * time.Minute)},
		{Type: PublisherGone, Node: "east-origin", Scope: "tn_x", At: begin.Add(-time.Minute)},
	})
	startAll(s, "east-origin", "east-edge1", "west-origin")
	s.run(10 * time.Second)
	if got, want := tale(s.state, s.now), "west-edge1 down 3m0s no heartbeat ×1; east-edge1 down 5m0s clock is off ×1"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	s.run(StartGrace)
	if got, want := tale(s.state, s.now), "west-edge1 down on never heard from ×1; east-edge1 down 5m0s clock is off ×1"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// A relay that crashes and comes back without a link has two things wrong with it: the second does not hide the first.
func TestEventsKeepTheirReasons(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	n := s.nodes["east-edge1"]
	for i, why := range []Reason{NotAnswering, NotAnswering, CutOff, "", NotAnswering, Silent, "", Silent} {
		is := Down
		if why == "" {
			is = Up
		}
		s.note(begin.Add(time.Duration(i)*time.Second), n, is, why)
	}
	all := s.Status(begin.Add(time.Minute)).Events
	if len(all) != 1 || all[0].Times != 3 || all[0].Reason != Silent || !slices.Equal(all[0].Earlier, []Reason{CutOff, NotAnswering}) {
		t.Errorf("events: %+v", all)
	}
}

// How long a relay has been as it is does not begin anew with each process of the API.
func TestSinceOutlivesARestart(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	startAll(s, "east-origin", "east-edge1", "west-origin", "west-edge1")
	s.run(time.Hour)
	s.agents["west-edge1"].on = false
	s.run(time.Minute)
	s.restart()
	s.agents["west-edge1"].on = true
	s.run(time.Minute)
	since := make(map[string]time.Duration)
	for _, n := range s.state.Status(s.now).Relays() {
		since[n.ID] = time.Duration(n.Since) * time.Second
	}
	if since["east-edge1"] < time.Hour || since["west-edge1"] > time.Minute {
		t.Errorf("as they are for %v", since)
	}
}

func TestEventsAreBounded(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	for i := range 2 * MaxEvents {
		at := begin.Add(time.Duration(i) * 2 * Quiet)
		s.note(at, s.nodes["east-edge1"], Down, Silent)
		s.note(at.Add(time.Second), s.nodes["east-edge1"], Up, "")
	}
	if all := s.Status(begin).Events; len(all) != MaxEvents || !all[0].At.After(all[1].At) {
		t.Errorf("%d events, the first %+v", len(all), all[0])
	}
}

// Whether a region serves is one thing, and why it does not another: that an operator wants it so is no failure.
func TestConditions(t *testing.T) {
	busy := &heartbeat.Admission{Enabled: true, Saturated: true}
	for name, tt := range map[string]struct {
		does            func(s *sim)
		west, all       NodeStatus
		state           Health // of west: what programs know
		headline, alert string
	}{
		"well":     {func(*sim) {}, Up, Up, Well, "All relays work", ""},
		"cordoned": {func(s *sim) { _ = s.state.Cordon(s.now, "west-edge1", true) }, Cordoned, Partly, Failed, "Working, but 1 of 4 relays is closed to new viewers", ""},
		"cordoned and stopped": {func(s *sim) {
			_ = s.state.Cordon(s.now, "west-edge1", true)
			s.agents["west-edge1"].on = false
		}, Cordoned, Partly, Failed, "Working, but 1 of 4 relays is down", ""},
		"full":        {func(s *sim) { s.agents["west-edge1"].beat.Admission = busy }, Saturated, Partly, Failed, "Working, but 1 of 4 relays is full", "region.down west"},
		"edge down":   {func(s *sim) { s.agents["west-edge1"].on = false }, Down, Partly, Failed, "Working, but 1 of 4 relays is down", "region.down west"},
		"origin down": {func(s *sim) { s.agents["west-origin"].on = false }, Down, Partly, Failed, "Working, but 1 of 4 relays is down", "region.down west"},
		"home down":   {func(s *sim) { s.agents["east-origin"].on = false }, Up, Down, Well, "Publishers connect to east-origin, which is down", "region.down east"},
		"home unfit": {
			func(s *sim) { s.agents["east-origin"].beat.RelayCertificate = "it has expired" }, Up, Partly, Well, "Publishers connect to east-origin, which is down", "relay.down east",
		},
		"all cordoned": {func(s *sim) {
			_ = s.state.Cordon(s.now, "west-edge1", true)
			_ = s.state.Cordon(s.now, "east-edge1", true)
		}, Cordoned, Cordoned, Failed, "Closed to new viewers by an operator", ""},
		"one of each": {func(s *sim) {
			_ = s.state.Cordon(s.now, "east-edge1", true)
			s.agents["west-edge1"].on = false
		}, Down, Down, Failed, "No region can serve viewers", "region.down west"},
	} {
		t.Run(name, func(t *testing.T) {
			var heard []string
			s := newSim(t, load(t, "two.json"), func(_ time.Time, a Alert) { heard = append(heard, string(a.Type)+" "+a.Region) })
			if d := s.state.Status(s.now); d.Condition != Unknown || d.Headline() != "Waiting for the relays to report" {
				t.Errorf("before any beat: %s, %q", d.Condition, d.Headline())
			}
			startAll(s, "east-origin", "east-edge1", "west-origin", "west-edge1")
			s.run(10 * time.Second)
			tt.does(s)
			s.run(10 * time.Second)
			d, o := s.state.Status(s.now), s.state.Overview(s.now)
			if west := d.Regions[1]; west.Condition != tt.west || west.State != tt.state || d.Condition != tt.all || d.Headline() != tt.headline {
				t.Errorf("west is %s and %s, all %s: %q; want %+v", west.Condition, west.State, d.Condition, d.Headline(), tt)
			}
			var read Overview // by a program of the operator's
			if text, err := json.Marshal(o); err != nil || json.Unmarshal(text, &read) != nil || read.Headline() != d.Headline() {
				t.Errorf("read from JSON: %q, %v", read.Headline(), err)
			}
			if o.Condition != d.Condition || o.Headline() != d.Headline() || o.Regions[1].Condition != tt.west {
				t.Errorf("operators read %s, %q", o.Condition, o.Headline())
			}
			if got := strings.Join(heard, ", "); !strings.Contains(got, tt.alert) || tt.alert == "" && got != "" {
				t.Errorf("alerts %q, want %q", got, tt.alert)
			}
		})
	}
}

// A region whose edge failed is not announced as up because an operator cordons that.
func TestCordonIsNoRecovery(t *testing.T) {
	var heard []string
	s := newSim(t, load(t, "two.json"), func(_ time.Time, a Alert) { heard = append(heard, string(a.Type)) })
	startAll(s, "east-origin", "east-edge1", "west-origin", "west-edge1")
	s.run(10 * time.Second)
	s.agents["west-edge1"].on = false
	s.run(10 * time.Second)
	if err := s.state.Cordon(s.now, "west-edge1", true); err != nil {
		t.Fatal(err)
	}
	s.run(5 * time.Minute)
	if got, want := strings.Join(heard, " "), "relay.down region.down"; got != want {
		t.Errorf("alerts %q, want %q", got, want)
	}
	s.agents["west-edge1"].on = true
	s.run(time.Minute)
	if err := s.state.Cordon(s.now, "west-edge1", false); err != nil {
		t.Fatal(err)
	}
	s.run(2 * time.Minute)
	if got, want := strings.Join(heard, " "), "relay.down region.down relay.up region.up"; got != want {
		t.Errorf("alerts %q, want %q", got, want)
	}
}

// The history begins with the first beat and is kept in detail while it is short; ten minutes of it fit.
func TestHistoryIsDetailed(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	s.start("west-edge1")
	for _, tt := range []struct {
		after       time.Duration
		least, most int
		span        time.Duration
	}{{20 * time.Second, 5, 10, 15 * time.Second}, {40 * time.Second, 15, 30, 50 * time.Second}, {9 * time.Minute, 30, MaxSamples, 9 * time.Minute}, {time.Hour, 45, MaxSamples, 9 * time.Minute}} {
		s.run(tt.after)
		all := s.state.History()["west-edge1"]
		if n := len(all); n < tt.least || n > tt.most || all[n-1].At.Sub(all[0].At) < tt.span || s.now.Sub(all[0].At) > maxHistory+SampleEvery {
			t.Errorf("after %v more: %d samples over %v", tt.after, n, all[n-1].At.Sub(all[0].At))
		}
	}
	if all := s.state.History()["east-edge1"]; len(all) != 0 {
		t.Errorf("a relay that was never heard from has %d samples", len(all))
	}
}

func TestEveryReasonHasAnAdvice(t *testing.T) {
	for _, r := range Reasons {
		if !strings.HasSuffix(r.Advice(), ".") {
			t.Errorf("%s: %q", r, r.Advice())
		}
	}
}
