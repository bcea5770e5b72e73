//go:build e2e && long

package fleet

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// awaitPlan waits until there is a plan whose warnings are as wanted.
func (f *treeFleet) awaitPlan(what string, wanted func(warnings []string) bool) {
	f.t.Helper()
	testproc.Eventually(f.t, what, func() error {
		var fleet struct {
			Trees apitypes.Trees `json:"cheapest_trees"`
		}
		f.Must(f.t, "GET", "/v1/fleet", testfleet.OperatorKey, nil, &fleet)
		if fleet.Trees.Streams == 0 || !wanted(fleet.Trees.Warnings) {
			return fmt.Errorf("%+v", fleet.Trees)
		}
		return nil
	})
}

// TestBudgetKeepsTreesOffAFarHub: at first the hub has a link with home alone, so only probes can tell how far away
// the other regions are.
func TestBudgetKeepsTreesOffAFarHub(t *testing.T) {
	const oneWayMs = 150
	f := newTreeFleet(t, "hub", "west", "south")
	for _, r := range f.Relays[1:] { // each dials home, so only the paths between them are long
		far := netpath.Shape{Delay: oneWayMs * time.Millisecond}
		testrelay.StartProxy(t, udpproxy.Config{Listen: r.Addr, Server: r.Rebind(t), Up: far, Down: far})
	}
	f.setPrices(`"hub":{"between_regions":1}`)
	f.SetFleetFile(t, testfleet.Settings{"spare_links": false, "cheapest_trees.budget_ms": oneWayMs * 2 / 3})
	f.StartAll(t)
	f.goLive("west", "south")
	f.awaitPlan("a plan with all round trips", func(warnings []string) bool { return len(warnings) == 0 })
	if tree := f.plannedTree(); tree.PerGB != 18 {
		t.Errorf("with a tight budget the tree is %+v, want two direct links", tree)
	}
	f.awaitTree("all pull from home", parents{"west": "east", "south": "east"})

	f.SetFleetFile(t, testfleet.Settings{"cheapest_trees.budget_ms": oneWayMs * 3 / 2})
	f.awaitTree("the tree through the hub", parents{"hub": "east", "west": "hub", "south": "hub"})
	f.expectNoLoss()
	for _, l := range f.plannedTree().Links {
		if l.From == "hub" && (l.DelayMs == nil || *l.DelayMs < oneWayMs) {
			t.Errorf("the link to %s has no delay of at least %d ms", l.To, oneWayMs)
		}
	}
}
