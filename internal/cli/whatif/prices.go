package whatif

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

const (
	// usualBudget is tried for a fleet that has none.
	usualBudget = 25 * time.Millisecond
	// priceSteps is about how many parts the viewers of all streams and regions arrive in.
	priceSteps = 1000
	// A part adds at most 1/growthStep to the audience of a stream, because prices depend on its size.
	growthStep = 2
)

// Prices is what steering by price saves on the traffic to viewers, less what it adds on links.
type Prices struct {
	Rule
	BudgetMs int64 `json:"budget_ms"`
	// FirstOrder is the price_order of the control API for the first viewer, and Order that when all have come.
	FirstOrder []string          `json:"first_price_order,omitempty"`
	Order      []string          `json:"price_order,omitempty"`
	Mbps       map[string]Effect `json:"mbps,omitempty"` // to viewers, by region
	// Links is what the copies for those viewers cost a day, with one edge for each stream in each region.
	Links Effect `json:"links_per_day"`
	// Assumed are the regions from and to which viewers went although the round trip is unknown.
	Assumed [][2]string `json:"assumed_near,omitempty"`
}

// RoundTrips returns those that the origins of two regions have measured between them, on links or for a plan of trees.
func RoundTrips(v fleet.Overview) map[[2]string]time.Duration {
	all, regionOf := make(map[[2]string]time.Duration), make(map[string]string)
	for _, r := range v.Regions {
		for _, n := range r.Nodes {
			if n.Role == fleet.Origin {
				regionOf[n.ID] = r.ID
			}
		}
	}
	for _, l := range slices.Concat(v.Links, v.OtherLinks) {
		if a, b := regionOf[l.From], regionOf[l.To]; a != "" && b != "" && l.RTTms > 0 {
			all[fleet.Pair(a, b)] = time.Duration(l.RTTms * float64(time.Millisecond))
		}
	}
	if v.CheapestTrees != nil {
		for a, row := range v.CheapestTrees.RoundTripsMs {
			for b, ms := range row {
				all[fleet.Pair(a, b)] = time.Duration(ms * float64(time.Millisecond))
			}
		}
	}
	return all
}

// prices lets the viewers of all regions arrive anew, and asks a real [fleet.State] where they should go.
func (o outcome) prices(streams []Stream, roundTrips map[[2]string]time.Duration) Prices {
	f := *o.file
	f.LatencyBudget = cmp.Or(f.LatencyBudget, usualBudget)
	p := Prices{Rule: Rule{Enabled: o.file.LatencyBudget > 0}, BudgetMs: f.LatencyBudget.Milliseconds()}
	if f.Currency == "" || f.Selection == fleet.Measured {
		p.Skipped = `it needs prices_per_gb and the selection "regions"`
		return p
	}
	for _, r := range f.Regions {
		if !r.Transit && f.ViewerPrice(r.ID) == nil {
			p.Skipped = "viewers in " + r.ID + " have no price"
			return p
		}
	}
	state, beats := o.reportTo(&f)
	p.FirstOrder = state.Overview(epoch).PriceOrder
	edges := make(map[string]string) // one of each region, since only the sums of regions count
	for _, r := range f.Regions {
		edges[r.ID] = append(o.open(r.ID), r.Origin.ID)[0]
	}
	roundTrip := func(a, b string) time.Duration { return cmp.Or(f.RoundTrip(a, b), roundTrips[fleet.Pair(a, b)]) }
	crowds, sent := o.crowds(streams), make(map[string]float64)
	arrive := func(c *crowd, from string, viewers float64) {
		to := p.choose(state.OfferFor(epoch, selection.Viewer{}, "", &c.demand), from, roundTrip)
		c.seat(viewers, from, to, edges[to])
		sent[to] += viewers * c.Mbps
		b := beats[edges[to]]
		b.SendMbps = sent[to]
		_, _ = state.Beat(epoch, b) // the node is in the file
	}
	rounds := 1 + priceSteps/(len(f.Regions)*len(crowds))
	for round := range rounds {
		for _, c := range crowds {
			for _, from := range f.Regions {
				for due := c.due(from.ID, float64(round+1)/float64(rounds)); due > 0; {
					viewers := min(due, max(1, math.Floor(c.arrived/growthStep)))
					arrive(c, from.ID, viewers)
					due -= viewers
				}
			}
		}
	}
	for _, c := range crowds {
		off, on := c.linksPerDay(state, c.nearest, edges), c.linksPerDay(state, c.sent, edges)
		p.Links, p.Partial = effect(p.Links.Off+off.Amount, p.Links.On+on.Amount), p.Partial || off.UnpricedMbps+on.UnpricedMbps > 0
	}
	p.Saving = round(p.Links.Off - p.Links.On)
	p.Order, p.Mbps = state.Overview(epoch).PriceOrder, make(map[string]Effect)
	for _, r := range f.Regions {
		billed := func(mbps float64) float64 { return max(0, mbps-float64(r.Prepaid)/1e6) }
		p.Mbps[r.ID] = effect(o.viewers[r.ID], sent[r.ID])
		p.Saving = round(p.Saving + perDay(billed(o.viewers[r.ID])-billed(sent[r.ID]), f.ViewerPrice(r.ID)).Amount)
	}
	return p
}

// choose returns the region that a player takes, by the rule of web/chooser/steering.js: the first listed that is cheaper
// than its nearest, and within the budget.
func (p *Prices) choose(offer selection.Offer, nearest string, roundTrip func(a, b string) time.Duration) string {
	own := slices.IndexFunc(offer.Relays, func(r selection.Relay) bool { return r.Region == nearest })
	for _, r := range offer.Relays[:max(own, 0)] {
		if r.Tier == offer.Relays[own].Tier {
			break
		}
		if further := roundTrip(nearest, r.Region); further.Milliseconds() < p.BudgetMs {
			if move := [2]string{nearest, r.Region}; further == 0 && !slices.Contains(p.Assumed, move) {
				p.Assumed = append(p.Assumed, move)
			}
			return r.Region
		}
	}
	return nearest
}

// reportTo returns a control API's state that has heard which relays and links work, and the heartbeat of each relay.
func (o outcome) reportTo(f *fleet.File) (*fleet.State, map[string]heartbeat.Beat) {
	state, beats, links := stateOf(f, o.cordoned), make(map[string]heartbeat.Beat), make(map[string][]heartbeat.PeerLink)
	state.SetPlan(o.plan)
	for _, l := range o.links {
		links[l.dialler] = append(links[l.dialler], heartbeat.PeerLink{URL: l.URL, Up: true})
	}
	for _, starting := range []bool{true, false} { // a relay that has never answered would be given time to start
		for _, r := range f.Regions {
			for _, n := range append([]fleet.Node{r.Origin}, r.Edges...) {
				beats[n.ID] = heartbeat.Beat{Node: n.ID, RelayOK: starting || o.ways[n.ID] != nil, Links: links[n.ID]}
				_, _ = state.Beat(epoch, beats[n.ID]) // the node is in the file
			}
		}
	}
	return state, beats
}
