package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Move is a part of one region's viewers that goes to another.
type Move struct {
	From, To string  // regions
	Share    float64 // of those that From has before any move; above 0, up to 1
}

// audience is the load of each edge.
type audience map[string]EdgeLoad

// in returns the Mbit/s to the viewers of a region; "" = of all.
func (a audience) in(f *fleet.File, region string) (mbps float64) {
	for _, id := range edgesOf(f, region) {
		mbps += a[id].Viewers
	}
	return mbps
}

// spread gives edges equal parts of some viewers, who may watch all that they did before.
func (a audience) spread(viewers EdgeLoad, over []string) {
	for _, id := range over {
		had := a[id]
		pulls := make([]float64, max(len(had.Pulls), len(viewers.Pulls)))
		for i := range pulls {
			pulls[i] = max(had.pulls(i), viewers.pulls(i))
		}
		a[id] = EdgeLoad{had.Viewers + viewers.Viewers/float64(len(over)), pulls}
	}
}

func edgesOf(f *fleet.File, region string) (ids []string) {
	for _, r := range f.Regions {
		for _, e := range r.Serving() {
			if r.ID == region || region == "" {
				ids = append(ids, e.ID)
			}
		}
	}
	return ids
}

// grow gives viewers to the edges that only the changed file has. A new region gets a new audience, unless viewers move
// there: each edge as many as the average edge, and the streams of the one that pulls most. In an old region the viewers
// spread over all its edges.
func (a audience) grow(before, after *fleet.File, moves []Move) {
	var typical EdgeLoad
	old := edgesOf(before, "")
	for _, id := range old {
		typical.Viewers += a[id].Viewers / float64(len(old))
		if sum(a[id].Pulls) > sum(typical.Pulls) {
			typical.Pulls = a[id].Pulls
		}
	}
	for _, r := range after.Regions {
		edges := edgesOf(after, r.ID)
		added := slices.DeleteFunc(slices.Clone(edges), func(id string) bool { return slices.Contains(old, id) })
		switch {
		case len(added) == 0:
		case len(edgesOf(before, r.ID)) > 0:
			for _, id := range edges {
				if !slices.Contains(added, id) {
					a.shift(id, a[id].Viewers*float64(len(added))/float64(len(edges)), added)
				}
			}
		case !slices.ContainsFunc(moves, func(m Move) bool { return m.To == r.ID }):
			for _, id := range added {
				a[id] = typical
			}
		}
	}
}

// shift moves some Mbit/s of an edge's viewers to others.
func (a audience) shift(from string, mbps float64, to []string) {
	had := a[from]
	a[from] = EdgeLoad{had.Viewers - mbps, had.Pulls}
	if mbps >= had.Viewers {
		delete(a, from)
	}
	a.spread(EdgeLoad{mbps, had.Pulls}, to)
}

// move makes the moves. had is the audience before any of them.
func (a audience) move(f *fleet.File, had audience, moves []Move) error {
	left := make(map[string]float64)
	for _, m := range moves {
		for _, region := range []string{m.From, m.To} {
			if f.IsTransit(region) {
				return fmt.Errorf("%s is a transit region, which serves no viewers", region)
			}
			if region == "" || len(edgesOf(f, region)) == 0 {
				return fmt.Errorf("the fleet has no region %q", region)
			}
		}
		if left[m.From] += m.Share; left[m.From] > 1+1e-9 {
			return fmt.Errorf("more than all viewers of %s move", m.From)
		}
		for _, id := range edgesOf(f, m.From) {
			a.shift(id, had[id].Viewers*m.Share, edgesOf(f, m.To))
		}
	}
	return nil
}

// Displaced is viewers whose edge is lost, cut off or removed.
type Displaced struct {
	Edge string   `json:"edge"`
	Mbps float64  `json:"mbps"`
	To   []string `json:"to"` // edges; empty = none can take them
}

// rehouse moves the viewers of edges that do not serve to the others of their region, or else to the region that is
// nearest by link_costs. Cordoned edges take none. before is the file that the viewers came from.
func (a audience) rehouse(before *fleet.File, n network, serves func(string) bool) []Displaced {
	all := []Displaced{}
	for _, id := range slices.Concat(edgesOf(before, ""), edgesOf(n.file, "")) {
		if load, ok := a[id]; ok && !serves(id) {
			to := n.refuge(cmp.Or(n.file.RegionOf(id), before.RegionOf(id)), serves)
			if a.shift(id, load.Viewers, to); load.Viewers > 0 {
				all = append(all, Displaced{id, load.Viewers, to})
			}
		}
	}
	return all
}

// refuge returns the edges that take the viewers of a region.
func (n network) refuge(from string, serves func(string) bool) []string {
	regions := slices.Clone(n.file.Regions)
	distance := func(r fleet.Region) uint64 {
		if r.ID == from {
			return 0
		}
		return 1 + n.distance(from, r)
	}
	slices.SortStableFunc(regions, func(a, b fleet.Region) int { return cmp.Compare(distance(a), distance(b)) })
	for _, r := range regions {
		if open := n.openEdges(r.ID, serves); len(open) > 0 {
			return open
		}
	}
	return []string{}
}

func (n network) openEdges(region string, serves func(string) bool) []string {
	return slices.DeleteFunc(edgesOf(n.file, region), func(id string) bool { return !serves(id) || slices.Contains(n.cordoned, id) })
}

// distance is the route cost between two regions: that of their link, or else of the way through home.
func (n network) distance(from string, to fleet.Region) uint64 {
	f := n.file
	return cmp.Or(f.LinkCost(from, to.ID), f.LinkCost(from, f.Home)+f.LinkCost(f.Home, to.ID))
}

func sum(all []float64) (total float64) {
	for _, v := range all {
		total += v
	}
	return total
}
