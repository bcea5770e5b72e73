package whatif

import (
	"math"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// leastMbps stands in for the rate of a stream that no relay pulls, because all its viewers are at its origin.
const leastMbps = 1e-3

// crowd is the viewers of one simulated stream while they are steered by price. Its numbers are those for each real stream
// that it stands for, so they can be fractions.
type crowd struct {
	Stream
	nearest map[string]float64 // viewers by their nearest region
	came    map[string]float64 // those of them who have come
	sent    map[string]float64 // viewers by the region that they went to
	arrived float64
	demand  fleet.Demand // of those who have come
}

// crowds divides the viewers of each edge among the streams that it pulls.
func (o outcome) crowds(streams []Stream) []*crowd {
	all := make([]*crowd, len(streams))
	for i, s := range streams {
		s.Mbps = max(s.Mbps, leastMbps)
		c := &crowd{
			Stream: s, nearest: make(map[string]float64), came: make(map[string]float64), sent: make(map[string]float64),
			demand: fleet.Demand{Path: s.Name, Region: s.Region, Viewers: make(map[string]int)},
		}
		for _, id := range o.relays {
			load, share := o.audience[id], 1/float64(len(streams))
			if pulled := sum(load.Pulls); pulled > 0 {
				share = load.pulls(i) / pulled
			}
			c.nearest[o.file.RegionOf(id)] += load.Viewers * share / s.Mbps
		}
		all[i] = c
	}
	return all
}

// due returns how many viewers of a region are to come until a part of all has, rounded up to whole viewers.
func (c *crowd) due(region string, part float64) float64 {
	const noise = 1e-9
	all := c.nearest[region]
	due := min(all, math.Ceil(all*part-noise)) - c.came[region]
	if due < noise {
		return 0
	}
	return due
}

// seat records that viewers of one region went to another, whose first edge stands for all.
func (c *crowd) seat(viewers float64, from, to, edge string) {
	c.came[from] += viewers
	c.sent[to] += viewers
	c.arrived += viewers
	c.demand.Viewers[edge] = max(1, int(math.Round(c.sent[to])))
}

// linksPerDay returns what the copies cost that viewers in some regions need. edges has an edge of each region.
func (c *crowd) linksPerDay(state *fleet.State, viewers map[string]float64, edges map[string]string) fleet.Cost {
	d, most := fleet.Demand{Path: c.Name, Region: c.Region, Viewers: make(map[string]int)}, 0.0
	for region, count := range viewers {
		if count > 0 {
			d.Viewers[edges[region]], most = 1, max(most, count)
		}
	}
	each, mbps := state.CopyCost(d), min(most, 1)*c.Mbps
	return fleet.Cost{Amount: each.Amount * mbps * hoursPerDay, UnpricedMbps: each.UnpricedMbps * mbps}
}
