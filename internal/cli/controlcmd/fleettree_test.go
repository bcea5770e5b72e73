package controlcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

func TestPrintTree(t *testing.T) {
	for want, tree := range map[string]apitypes.StreamTree{
		"The stream has no tree: it has no publisher.\n":                                                     {Skipped: "it has no publisher"},
		"The stream needs no link between regions: it has no viewers outside east, where it is published.\n": {Source: "east"},
		`FROM  TO              USD A GB  DELAY    AGAINST DIRECT
east  hub (waypoint)  0.0200    10 ms    -
hub   west            0.0100    42.5 ms  2.5 ms later
hub   south           0.0100    unknown  -

The tree costs 0.0400 USD for each gigabyte published, 75 % less than pulling from home (0.16 USD).
`: {Source: "east", Currency: "USD", PerGB: 0.04, FromHome: 0.16, Links: []apitypes.TreeLink{
			{From: "east", To: "hub", Waypoint: true, PerGB: 0.02, DelayMs: new(10.0), LateMs: new(0.0)},
			{From: "hub", To: "west", PerGB: 0.01, DelayMs: new(42.5), LateMs: new(2.5)},
			{From: "hub", To: "south", PerGB: 0.01},
		}},
	} {
		var out strings.Builder
		if err := printTree(&out, tree); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, out.String()); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestFleetPrintsThePlan(t *testing.T) {
	node := func(id string) fleet.NodeFull { return fleet.NodeFull{NodeBrief: fleet.NodeBrief{ID: id}} }
	v := fleet.Overview{
		Currency: "USD",
		Regions:  []fleet.RegionFull{{ID: "east", Nodes: []fleet.NodeFull{node("e"), node("e1")}}, {ID: "west", Nodes: []fleet.NodeFull{node("w")}}},
		Links:    []fleet.Link{{From: "e1", To: "e", CostPerHour: new(7.0)}, {From: "w", To: "e", CostPerHour: new(5.25), BackCostPerHour: 1}},
		CheapestTrees: &apitypes.Trees{
			BudgetMs: new(int64(25)), Issued: new(time.Now()), Streams: 3, Warnings: []string{"region south is in no tree: its origin is down"},
			PerHour: apitypes.LinkCosts{Planned: 5, Cheapest: 4, FromHome: 10},
		},
	}
	const want = `
LINKS BETWEEN REGIONS  USD AN HOUR
planned trees          5.00
cheapest possible      4.00
everything from home   10.00
measured               5.25

The planned trees cost 50 % less than pulling everything from home, and 25 % more than the cheapest possible.
A region may get a stream up to 25 ms later than over its direct link.
Only the measured cost includes protected streams and the overhead of QUIC.
Warning: region south is in no tree: its origin is down
`
	var out strings.Builder
	if err := printFleet(&out, v); err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("error %v, printed\n%s\nwant in it%s", err, &out, want)
	}
}
