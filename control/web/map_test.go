package web

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// mesh is a fleet of two regions.
func mesh() fleet.Overview {
	node := func(id string, role fleet.Role, publishers map[string]int) fleet.NodeFull {
		return fleet.NodeFull{NodeBrief: fleet.NodeBrief{ID: id, Role: role, Status: fleet.Up, LastSeen: ptr(1)}, Publishers: publishers}
	}
	return fleet.Overview{
		Home: "east", Regions: []fleet.RegionFull{
			{ID: "east", Name: "East", Nodes: []fleet.NodeFull{node("east-origin", fleet.Origin, map[string]int{"tn_x": 1}), node("east-edge1", fleet.Edge, nil)}},
			{ID: "west", Name: "West", Nodes: []fleet.NodeFull{node("west-origin", fleet.Origin, nil), node("west-edge1", fleet.Edge, nil), node("west-edge2", fleet.Edge, nil)}},
		},
		Links: []fleet.Link{
			{From: "east-edge1", To: "east-origin", Cost: 1}, {From: "west-origin", To: "east-origin", Cost: 11, Up: new(true), RTTms: 81.2, Mbps: ptr(12.5), Loss: ptr(0.012)},
			{From: "west-edge1", To: "west-origin", Cost: 1, Up: new(false)}, {From: "west-edge2", To: "west-origin", Cost: 1, Mbps: ptr(0.0)},
		},
	}
}

// outline writes the tree as text: "*" = the broadcast passes, "!" = it is published there.
func outline(all []branch, indent string) (text string) {
	for _, b := range all {
		text += indent + b.ID + map[bool]string{true: "*"}[b.Carries] + map[bool]string{true: "!"}[b.Source] + "\n" + outline(b.Below, indent+" ")
	}
	return text
}

func TestGrow(t *testing.T) {
	shown := &Stream{Scope: "tn_x", Sessions: map[string]int{"east-origin": 1, "west-edge2": 5}}
	want := "east-origin*!\n east-edge1\n west-origin*\n  west-edge1\n  west-edge2*\n"
	if diff := cmp.Diff(want, outline(grow(mesh(), shown), "")); diff != "" {
		t.Errorf("the tree (-want +got):\n%s", diff)
	}
	circle := mesh()
	circle.Links = append(circle.Links, fleet.Link{From: "east-origin", To: "west-edge1"})
	grow(circle, nil) // ends
}

func TestLinkFigures(t *testing.T) {
	for _, tc := range []struct {
		link   fleet.Link
		weight int
		want   string
	}{
		{fleet.Link{Cost: 3}, 1, "|price 3"},
		{fleet.Link{Up: new(true), RTTms: 81.24, Mbps: ptr(12.5), Loss: ptr(0.012)}, 3, "12 Mbit/s, 81 ms|1.2 % lost, price 0"},
		{fleet.Link{Up: new(false), Mbps: ptr(12.5), Loss: ptr(0.0)}, 0, "no link|price 0"},
		{fleet.Link{Mbps: ptr(0.0)}, 1, "0.0 Mbit/s|price 0"},
		{fleet.Link{Mbps: ptr(1e9)}, 5, "1000000000 Mbit/s|price 0"},
	} {
		b := branch{Link: &tc.link}
		if got := b.Flow() + "|" + b.Terms(); got != tc.want || b.Weight() != tc.weight {
			t.Errorf("%+v: %q of weight %d, want %q of %d", tc.link, got, b.Weight(), tc.want, tc.weight)
		}
	}
}

func TestMapPage(t *testing.T) {
	h := Operator("mesh", &fakeDesk{})
	w := get(t, h, request("GET", "/operator/map?stream=st_a", ""))
	holds(t, w, "<title>mesh: map", `href="relays#relay-east-edge1"`, `<option value="st_a" selected>`, "3 of its sessions", "<li data-way>", "price 17",
		`href="http://10.0.0.1:4480/routes?why=tn_x%2F`, `<option value="st_b">st_b, tn_y</option>`)
	holds(t, get(t, h, request("GET", "/operator/map?stream=st_gone", "")), "No relay has a session for st_gone now.")
	// Everything that the page links to on itself, and on the operator's page, is there.
	operator := get(t, h, request("GET", "/operator/relays", "")).Body.String()
	for _, m := range regexp.MustCompile(`href="relays#([^"]*)"`).FindAllStringSubmatch(w.Body.String(), -1) {
		if !strings.Contains(operator, `id="`+m[1]+`"`) {
			t.Errorf("the operators' page has no %s", m[1])
		}
	}
	if w := get(t, h, httptest.NewRequest("GET", "/operator/map", nil)); w.Code != 401 {
		t.Errorf("without a key: %d", w.Code)
	}
}

// firstDesk has what the first release asked for.
type firstDesk struct{ Desk }

// TestFirstDesk: a page shows only what its desk can do.
func TestFirstDesk(t *testing.T) {
	h := Operator("mesh", firstDesk{&fakeDesk{}})
	w := get(t, h, request("GET", "/operator", ""))
	holds(t, w, ">17<", "<b>The fleet</b> took no new viewers")
	for _, text := range []string{"operator/map", "operator/acknowledge", "operator/test-alert"} {
		if strings.Contains(w.Body.String(), text) {
			t.Errorf("the page leads to %s", text)
		}
	}
	if w := get(t, h, request("GET", "/operator/map", "")); w.Code != 404 {
		t.Errorf("the map: %d", w.Code)
	}
}

// TestMapFollowsTraffic: a relay is drawn below the one that it gets most from.
func TestMapFollowsTraffic(t *testing.T) {
	v := mesh()
	v.OtherLinks = []fleet.Link{
		{From: "west-edge1", To: "east-origin", Spare: true, Up: new(true)},                  // its own link is down
		{From: "west-edge2", To: "east-origin", Spare: true, Up: new(true), Mbps: ptr(0.01)}, // idle
		{From: "east-edge1", To: "west-origin", Spare: true, Up: new(true), Mbps: ptr(3.0)},
	}
	want := "east-origin\n west-origin\n  east-edge1\n  west-edge2\n west-edge1\n"
	if diff := cmp.Diff(want, outline(grow(v, nil), "")); diff != "" {
		t.Errorf("the tree (-want +got):\n%s", diff)
	}
}
