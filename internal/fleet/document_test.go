package fleet

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
)

func ptr[T any](v T) *T { return &v }

// same compares documents as whoever reads them sees them.
func same(t *testing.T, got any, want string) {
	t.Helper()
	text, err := json.Marshal(got)
	if err != nil {
		t.Fatal(err)
	}
	var a, b any
	if err := json.Unmarshal(text, &a); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(want), &b); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(b, a); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// outage is a fleet of one region whose edge has gone silent.
func outage(t *testing.T) (*State, time.Time, []Alert) {
	t.Helper()
	f, err := Parse([]byte(`{"home":"east","regions":[{"id":"east","name":"East",
		"origin":{"id":"east-origin","url":"https://origin.east.example.com/"},
		"edges":[{"id":"east-edge1","url":"https://edge1.east.example.com/"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	var heard []Alert
	s := newSim(t, f, func(_ time.Time, a Alert) { heard = append(heard, a) })
	s.agents["east-origin"].beat = heartbeat.Beat{
		Node: "east-origin", RelayOK: true, CPU: ptr(0.0012), Mem: ptr(0.2231), Sessions: 3, SendMbps: 1.26, RelayID: "r1", AgentVersion: "1.0",
		Publishers: map[string]int{"tn_a": 1, "tn_b": 0}, Admission: &heartbeat.Admission{Enabled: true, Busy: 0.25},
	}
	s.start("east-edge1")
	s.run(time.Second)
	s.agents["east-edge1"].on = false
	s.start("east-origin")
	s.run(10 * time.Second)
	return s.state, s.now, heard
}

func TestStatusDocument(t *testing.T) {
	s, now, _ := outage(t)
	same(t, s.Status(now), `{"state":"down","condition":"down","home":"east","at":"2026-11-01T19:17:21Z",
		"regions":[{"id":"east","name":"East","state":"down","condition":"down","edges":1,"edges_up":0,"nodes":[
			{"id":"east-origin","role":"origin","status":"up","cpu":0.001,"mem":0.223,"sessions":3,"send_mbps":1.3,"last_seen_s":0,"since_s":10},
			{"id":"east-edge1","role":"edge","status":"down","reason":"no heartbeat","cpu":null,"mem":null,"sessions":0,"send_mbps":0,"last_seen_s":11,"since_s":5}]}],
		"incidents":[{"type":"relay.down","node":"east-edge1","region":"east","at":"2026-11-01T19:17:16Z"}],
		"events":[{"node":"east-edge1","region":"east","status":"down","reason":"no heartbeat","at":"2026-11-01T19:17:16Z","until":null}]}`)
}

func TestOverviewDocument(t *testing.T) {
	s, now, _ := outage(t)
	same(t, s.Overview(now), `{"state":"down","condition":"down","home":"east","at":"2026-11-01T19:17:21Z",
		"regions":[{"id":"east","name":"East","state":"down","condition":"down","edges":1,"edges_up":0,"nodes":[
			{"id":"east-origin","role":"origin","status":"up","cpu":0.001,"mem":0.223,"sessions":3,"send_mbps":1.3,"last_seen_s":0,"since_s":10,
				"url":"https://origin.east.example.com/","relay_id":"r1","agent_version":"1.0",
				"admission":{"enabled":true,"saturated":false,"busy":0.25,"since_s":0},"publishers":{"tn_a":1}},
			{"id":"east-edge1","role":"edge","status":"down","cpu":null,"mem":null,"sessions":0,"send_mbps":0,"last_seen_s":11,"since_s":5,
				"url":"https://edge1.east.example.com/","reason":"no heartbeat","admission":null,"publishers":{}}]}],
		"links":[{"from":"east-edge1","to":"east-origin","cost":1}],
		"alerts":[
			{"type":"region.down","at":"2026-11-01T19:17:16Z","region":"east","reason":"no edge takes viewers"},
			{"type":"relay.down","at":"2026-11-01T19:17:16Z","node":"east-edge1","region":"east","role":"edge",
				"url":"https://edge1.east.example.com/","reason":"no heartbeat","last_heartbeat_s_ago":6}],
		"events":[{"node":"east-edge1","region":"east","status":"down","reason":"no heartbeat","at":"2026-11-01T19:17:16Z","until":null}],
		"viewer_relays":[{"url":"https://edge1.east.example.com/","region":"east","id":"east-edge1"}],"degraded":true}`)
}

// The event of the documentation, to the byte.
func TestAlertDocument(t *testing.T) {
	a := Alert{
		Type: RelayDown, At: time.Date(2026, 11, 1, 19, 18, 6, 0, time.UTC), Node: "east-origin", Region: "east", Role: Origin,
		URL: "https://origin.east.example.com/", Reason: "no heartbeat", LastHeartbeat: ptr(6),
	}
	text, err := json.Marshal(a)
	want := `{"type":"relay.down","at":"2026-11-01T19:18:06Z","node":"east-origin","region":"east","role":"origin",` +
		`"url":"https://origin.east.example.com/","reason":"no heartbeat","last_heartbeat_s_ago":6}`
	if err != nil || string(text) != want {
		t.Errorf("%s, %v, want\n%s", text, err, want)
	}
}

// Of past alerts the 200 newest are shown.
func TestNewestAlertsAreKept(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	past := make([]Alert, 205)
	for i := range past {
		past[i] = Alert{Type: RelayUp, Node: "east-edge1", At: begin.Add(time.Duration(i-len(past)) * time.Hour)}
	}
	s.Recall(past)
	if kept := s.Overview(begin).Alerts; len(kept) != 200 || kept[0] != past[204] || kept[199] != past[5] {
		t.Errorf("%d alerts are kept, from %v to %v", len(kept), kept[0].At, kept[len(kept)-1].At)
	}
	alerts := s.Advance(begin.Add(StartGrace))
	if kept := s.Overview(begin).Alerts; len(alerts) == 0 || len(kept) != 200 || kept[0].Type != alerts[len(alerts)-1].Type {
		t.Errorf("after %d more %d are kept, the newest %v", len(alerts), len(kept), kept[0])
	}
}

// Everybody reads the status: nothing in it is the operator's or an account's.
func TestStatusTellsNoSecrets(t *testing.T) {
	s, now, _ := outage(t)
	text, err := json.Marshal(s.Status(now))
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"https", "example.com", "tn_", "r1", "busy"} {
		if strings.Contains(string(text), secret) {
			t.Errorf("%q is in the status: %s", secret, text)
		}
	}
}

// Instances that judge for themselves name one outage alike, though they notice it at
// different times, and two outages not.
func TestAlertIDs(t *testing.T) {
	_, _, one := outage(t)
	_, _, two := outage(t)
	two[0].At = two[0].At.Add(2 * time.Second)
	if one[0].ID() != two[0].ID() || !one[0].Same(two[0]) {
		t.Error("one outage has two ids")
	}
	if one[0].ID() == one[1].ID() || one[0].Same(one[1]) {
		t.Error("two events have one id")
	}
}

func TestUnknownNode(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	_, err := s.Beat(begin, heartbeat.Beat{Node: "east-edge9", Seq: 1, RelayOK: true})
	if want := `node "east-edge9" is not in the fleet file`; err == nil || err.Error() != want {
		t.Errorf("Beat = %v, want %s", err, want)
	}
	if err := s.Cordon(begin, "x", true); err == nil {
		t.Error("cordoned a node that is not there")
	}
	s.Seated(begin, selection.Offer{Relays: []selection.Relay{{ID: "x"}}})
}

// A beat that another overtook is a sign of life and nothing else.
func TestBeatsOutOfOrder(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	for i, b := range []heartbeat.Beat{{Seq: 2, Sessions: 20}, {Seq: 1, Sessions: 10}} {
		b.Node, b.Instance, b.RelayOK = "east-edge1", "a", true
		if _, err := s.Beat(begin.Add(time.Duration(i)*time.Second), b); err != nil {
			t.Fatal(err)
		}
	}
	n := s.Status(begin.Add(time.Second)).Regions[0].Nodes[1]
	if n.Sessions != 20 || *n.LastSeen != 0 {
		t.Errorf("%d sessions, seen %ds ago; want those of the second beat and life of the first", n.Sessions, *n.LastSeen)
	}
}

// Two hosts with one node's id, as copying a service file makes them.
func TestTwoAgentsOfOneNode(t *testing.T) {
	s := NewState(begin, load(t, "two.json"))
	warning := func(at time.Duration, instance string) string {
		if _, err := s.Beat(begin.Add(at), heartbeat.Beat{Node: "east-edge1", Instance: instance, Seq: 1, RelayOK: true}); err != nil {
			t.Fatal(err)
		}
		return s.Overview(begin.Add(at)).Regions[0].Nodes[1].Warning
	}
	for i, instance := range []string{"a", "a", "b", "b"} { // started anew
		if got := warning(time.Duration(i)*time.Second, instance); got != "" {
			t.Errorf("beat %d: %s", i, got)
		}
	}
	if got := warning(4*time.Second, "a"); got != "two agents beat as this node" {
		t.Errorf("an instance that is back: %q", got)
	}
	if got := warning(64*time.Second, "a"); got != "" {
		t.Errorf("a minute later: %q", got)
	}
}

// A relay that can pull from nobody is of no use. One that lacks a link among several, or whose agent
// does not count them, is up: operators are warned once that has lasted.
func TestRelayWithoutALink(t *testing.T) {
	none, some := 0, 1
	for _, tt := range []struct {
		links           *int
		status          NodeStatus
		reason, warning string
	}{
		{&none, Down, "nothing to pull from: no link to x: y", ""},
		{&some, Up, "", "its relay has no link to x: y"},
		{nil, Up, "", "its relay has no link to x: y"},
	} {
		s := NewState(begin, load(t, "two.json"))
		for after := time.Duration(0); after <= StartGrace; after += DefaultHeartbeat {
			b := heartbeat.Beat{Node: "east-edge1", Seq: 1, RelayOK: true, RelayTrouble: "no link to x: y", RelayLinks: tt.links}
			if _, err := s.Beat(begin.Add(after), b); err != nil {
				t.Fatal(err)
			}
			n := s.Overview(begin.Add(after)).Regions[0].Nodes[1]
			if after == 0 && (n.Status != Up || n.Reason+n.Warning != "") {
				t.Errorf("at once: %s %q %q", n.Status, n.Reason, n.Warning)
			}
			if after == StartGrace && (n.Status != tt.status || n.Reason != tt.reason || n.Warning != tt.warning) {
				t.Errorf("%s, reason %q, warning %q; want %+v", n.Status, n.Reason, n.Warning, tt)
			}
		}
	}
}

func TestHistory(t *testing.T) {
	s := newSim(t, load(t, "two.json"), func(time.Time, Alert) {})
	s.agents["east-edge1"].beat.Sessions = 7
	s.start("east-edge1")
	s.run(time.Minute)
	s.agents["east-edge1"].on = false
	s.start("east-origin")
	s.run(time.Hour)
	kept := s.state.History()["east-edge1"]
	if len(kept) != MaxSamples || kept[MaxSamples-1].Sessions != 0 {
		t.Errorf("%d samples, the last %+v", len(kept), kept[len(kept)-1])
	}
}

// BenchmarkBeat is one heartbeat in a fleet of 1,000.
func BenchmarkBeat(b *testing.B) {
	f := &File{Home: "r0", Heartbeat: DefaultHeartbeat, DownAfter: DefaultDownAfter, PerRegion: 2}
	id := func(i int) string { return "n" + strings.Repeat("0", i%7) + time.Duration(i).String() }
	for i := range 1000 {
		if i%10 == 0 {
			f.Regions = append(f.Regions, Region{ID: "r" + id(i), Origin: Node{ID: id(i)}})
			continue
		}
		r := &f.Regions[i/10]
		r.Edges = append(r.Edges, Node{ID: id(i)})
	}
	f.Home = f.Regions[0].ID
	s := NewState(begin, f)
	for i := range b.N {
		if _, err := s.Beat(begin, heartbeat.Beat{Node: id(i % 1000), Seq: 1, RelayOK: true}); err != nil {
			b.Fatal(err)
		}
	}
}
