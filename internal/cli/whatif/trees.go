package whatif

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// planningRounds is how often the planner runs, a minute apart. Its first round does not count links as down yet, and may
// not get to every stream.
const planningRounds = 3

// forecast is the plan that the control API would make for a fleet under load.
type forecast struct {
	plan    *treeplan.Plan
	bill    treeplan.Bill
	streams []treeplan.Stream
}

// forecast plans a network for an audience and a budget, whether or not its file has cheapest_trees.
func (m *mesh) forecast(n network, a audience, budget time.Duration) (f forecast) {
	survey := n.survey(m.roundTrips)
	for i, s := range m.streams {
		origins := n.originsFor(s.Region)
		if len(origins) == 0 {
			continue
		}
		watching := slices.DeleteFunc(slices.Clone(n.relays), func(id string) bool { return a[id].pulls(i) == 0 })
		f.streams = append(f.streams, treeplan.Stream{
			Path: s.Name, Source: n.file.RegionOf(origins[0]), Mbps: s.Mbps, Audience: survey.Audience(watching),
		})
	}
	regions := survey.Network()
	regions.Budget = budget
	var planner treeplan.Planner
	for round := range planningRounds { // each starts afresh, so that no link lingers
		f.plan = planner.Next(epoch.Add(time.Duration(round)*time.Minute), nil, regions, f.streams)
	}
	f.plan.Settled, f.bill = true, planner.Bill(f.plan, f.streams)
	return f
}

// survey returns what the control API would know about the origins, if all of them follow plans.
func (n network) survey(roundTrips map[[2]string]time.Duration) fleet.Survey {
	f := n.file
	v := fleet.Survey{File: f, RoundTrips: roundTrips, Down: make(map[[2]string]bool), Bypassed: make(map[string]bool)}
	for _, r := range f.Regions {
		cordoned := slices.Contains(n.cordoned, r.Origin.ID)
		for _, e := range r.Edges {
			v.Bypassed[e.ID] = cordoned && r.ID != f.Home
		}
		if n.has(r.Origin.ID) && v.Excludes(r.ID) == "" {
			v.Regions = append(v.Regions, treeplan.Region{ID: r.ID, Leaf: cordoned, Joined: r.Origin.Joined, Source: r.ID == f.Home})
		}
	}
	for _, ends := range n.cut {
		if f.IsOrigin(ends[0]) && f.IsOrigin(ends[1]) {
			v.Down[fleet.Pair(f.RegionOf(ends[0]), f.RegionOf(ends[1]))] = true
		}
	}
	return v
}

// follow gives the origins their branches of a plan; nil = there is none.
func (m *mesh) follow(f *fleet.File, plan *treeplan.Plan) {
	m.plan = plan
	origins := make(map[string]treelist.TreeRelay)
	for _, r := range f.Regions {
		if origin := m.byID[r.Origin.ID]; origin != nil {
			origins[r.ID] = treelist.TreeRelay{ID: origin.hop}
		}
	}
	for _, r := range m.relays {
		var list *treelist.List
		if region := f.RegionOf(r.id); plan != nil && origins[region].ID == r.hop {
			list = treelist.New(plan.Branches(region), origins)
		}
		r.note(r.table.SetPlan(m.now, list.Plan(func(origin treelist.TreeRelay) uint64 { return origin.ID })))
	}
}
