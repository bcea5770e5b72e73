package whatif

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

const (
	// usualBudget is tried for a fleet that has none.
	usualBudget = 25 * time.Millisecond
	// priceSteps is how many parts the viewers of all regions arrive in, with a heartbeat after each.
	priceSteps = 1000
)

// Prices is what steering by price saves on the traffic to viewers.
type Prices struct {
	Rule
	BudgetMs int64 `json:"budget_ms"`
	// FirstOrder is the price_order of the control API for the first viewer, and Order that when all have come.
	FirstOrder []string          `json:"first_price_order,omitempty"`
	Order      []string          `json:"price_order,omitempty"`
	Mbps       map[string]Effect `json:"mbps,omitempty"` // to viewers, by region
	// Assumed are the regions from and to which viewers went although the round trip is unknown.
	Assumed [][2]string `json:"assumed_near,omitempty"`
}

// RoundTrips returns those that the origins of two regions have measured between them.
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
			all[Pair(a, b)] = time.Duration(l.RTTms * float64(time.Millisecond))
		}
	}
	return all
}

// Pair is the key of two regions in [Steering.RoundTrips].
func Pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// prices lets the viewers of all regions arrive anew, and asks a real [fleet.State] where they should go.
func (o outcome) prices(s Steering) Prices {
	f := *o.file
	f.LatencyBudget = cmp.Or(f.LatencyBudget, usualBudget)
	p := Prices{Rule: Rule{Enabled: o.file.LatencyBudget > 0}, BudgetMs: f.LatencyBudget.Milliseconds()}
	if f.Currency == "" || f.Selection == fleet.Measured {
		p.Skipped = `it needs prices_per_gb and the selection "regions"`
		return p
	}
	state, beats := o.reportTo(&f)
	p.FirstOrder = state.Overview(epoch).PriceOrder
	sent, rounds := make(map[string]float64), 1+priceSteps/len(f.Regions)
	for range rounds {
		for _, from := range f.Regions {
			if o.viewers[from.ID] == 0 {
				continue
			}
			to := p.choose(state.Offer(epoch), from.ID, s)
			sent[to] += o.viewers[from.ID] / float64(rounds)
			if edges := o.open(to); len(edges) > 0 { // only the sum of a region counts
				b := beats[edges[0]]
				b.SendMbps = sent[to]
				_, _ = state.Beat(epoch, b) // the node is in the file
			}
		}
	}
	p.Order, p.Mbps = state.Overview(epoch).PriceOrder, make(map[string]Effect)
	for _, r := range f.Regions {
		billed := func(mbps float64) float64 { return max(0, mbps-float64(r.Prepaid)/1e6) }
		p.Mbps[r.ID] = effect(o.viewers[r.ID], sent[r.ID])
		p.Saving = round(p.Saving + (billed(o.viewers[r.ID])-billed(sent[r.ID]))*gigabytesPerDay*f.ViewerPrice(r.ID))
	}
	return p
}

// choose returns the region that a player takes, by the rule of web/chooser/steering.js: the first listed that is cheaper
// than its nearest, and within the budget.
func (p *Prices) choose(offer selection.Offer, nearest string, s Steering) string {
	own := slices.IndexFunc(offer.Relays, func(r selection.Relay) bool { return r.Region == nearest })
	for _, r := range offer.Relays[:max(own, 0)] {
		further, known := s.RoundTrips[Pair(nearest, r.Region)]
		if r.Tier < offer.Relays[own].Tier && further.Milliseconds() < p.BudgetMs {
			if move := [2]string{nearest, r.Region}; !known && !slices.Contains(p.Assumed, move) {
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
