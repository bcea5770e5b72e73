package web

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// plannedDesk has a fleet with a plan, and one tree for every stream.
type plannedDesk struct {
	fixedDesk
	tree apitypes.StreamTree
	err  error
}

func (d plannedDesk) Tree(string) (apitypes.StreamTree, error) { return d.tree, d.err }

// throughHub is a fleet in which west gets a stream from a hub, over a link that the hub dials.
func throughHub() plannedDesk {
	v := mesh()
	v.Currency = "USD"
	v.Regions = append(v.Regions, fleet.RegionFull{ID: "hub", Name: "Hub", Nodes: []fleet.NodeFull{{NodeBrief: fleet.NodeBrief{ID: "hub-origin", Role: fleet.Origin}}}})
	v.Links[0].CostPerHour = new(7.0)
	v.Links = append(v.Links, fleet.Link{From: "hub-origin", To: "east-origin", Tree: true, CostPerHour: new(3.0)})
	v.OtherLinks = []fleet.Link{{
		From: "hub-origin", To: "west-origin", Cost: 1_000_011, Tree: true, Up: new(true), Mbps: new(0.0),
		BackMbps: 4.2, CostPerHour: new(2.25), BackCostPerHour: 2.25,
	}}
	v.CheapestTrees = &apitypes.Trees{
		BudgetMs: new(int64(25)), Issued: &noon, Streams: 3, Warnings: []string{"region " + evil + " is in no tree"},
		PerHour: apitypes.LinkCosts{Planned: 5, Cheapest: 4, FromHome: 10},
	}
	return plannedDesk{fixedDesk: fixedDesk{&fakeDesk{}, v}, tree: apitypes.StreamTree{
		Source: "east", Currency: "USD", PerGB: 0.03, FromHome: 0.12, Links: []apitypes.TreeLink{
			{From: "east", To: "hub", Waypoint: true, PerGB: 0.02, DelayMs: new(10.0), LateMs: new(0.0)},
			{From: "hub", To: "west", PerGB: 0.01, DelayMs: new(42.0), LateMs: new(2.5)},
		},
	}}
}

func TestMapDrawsTheTree(t *testing.T) {
	w := get(t, Operator("mesh", throughHub()), request("GET", "/operator/map?stream=st_a", ""))
	holds(t, w, "The tree costs 0.0300 USD for each gigabyte published, 75 % less than pulling from home (0.12 USD).",
		"data-waypoint><b>Hub</b>", "<span>0.0100 USD</span> <span>42 ms</span>", "2.5 ms later than direct", "Further links of planned trees", "4.2 back")
	for _, text := range []string{"Second routes", "1000011", ">spare<"} {
		if strings.Contains(w.Body.String(), text) {
			t.Errorf("a link of a tree is shown with %q", text)
		}
	}
}

func TestMapSaysWhyThereIsNoTree(t *testing.T) {
	d := throughHub()
	d.tree = apitypes.StreamTree{Skipped: "it has no publisher"}
	holds(t, get(t, Operator("mesh", d), request("GET", "/operator/map?stream=st_a", "")), "The stream has no tree: it has no publisher.")
	d.err = errors.New("no stream has this id")
	holds(t, get(t, Operator("mesh", d), request("GET", "/operator/map?stream=st_a", "")), "cannot be shown: no stream has this id")
}

// The link from home to west does not carry the stream, although the map hangs west below home.
func TestMapMarksTheWayOfTheTree(t *testing.T) {
	d := throughHub()
	roots := grow(d.fleet, &Stream{Scope: "tn_x", Sessions: map[string]int{"east-origin": 1, "west-edge2": 5}})
	newTreeView(d.fleet, d.tree, nil).mark(roots, fleet.RegionsByRelay(d.fleet))
	want := "east-origin*!\n east-edge1\n west-origin*\n  west-edge1\n  west-edge2*\n hub-origin*\n"
	if diff := cmp.Diff(want, outline(roots, "")); diff != "" {
		t.Fatalf("the map (-want +got):\n%s", diff)
	}
	if west, hub := roots[0].Below[1], roots[0].Below[2]; !west.OtherWay || hub.OtherWay {
		t.Errorf("the stream comes another way to west: %t, want true; to the hub: %t, want false", west.OtherWay, hub.OtherWay)
	}
}

// The trees of different sources can make the busiest links a circle.
func TestMapKeepsRelaysThatPullInACircle(t *testing.T) {
	v := throughHub().fleet
	v.OtherLinks = []fleet.Link{
		{From: "hub-origin", To: "west-origin", Tree: true, Up: new(true), Mbps: new(50.0)},
		{From: "west-origin", To: "hub-origin", Tree: true, Up: new(true), Mbps: new(50.0)},
	}
	want := "east-origin\n east-edge1\n west-origin\n  west-edge1\n  west-edge2\n  hub-origin\n"
	if diff := cmp.Diff(want, outline(grow(v, nil), "")); diff != "" {
		t.Errorf("the map (-want +got):\n%s", diff)
	}
}

func TestCostOfLinksOnThePage(t *testing.T) {
	d := throughHub()
	holds(t, get(t, Operator("mesh", d), request("GET", "/operator", "")),
		"50 % less than pulling everything from home, and 25 % more than the cheapest possible", "up to 25 ms later",
		`width="50.0%"`, `width="40.0%"`, `width="100.0%"`, "10.00 USD", "<b>5.25 USD</b>", "is in no tree", "where a planned tree says so")
	d.fleet.CheapestTrees = new(apitypes.Trees)
	holds(t, get(t, Operator("mesh", d), request("GET", "/operator", "")), "There is no plan yet.", "There is no budget for delay.")
	d.fleet.CheapestTrees = nil
	if page := get(t, Operator("mesh", d), request("GET", "/operator", "")).Body.String(); strings.Contains(page, "bill-title") {
		t.Error("a fleet without cheapest_trees has the figure")
	}
}
