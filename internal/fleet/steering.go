package fleet

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/control/selection"
)

const (
	// nearCapacity is the share of its capacity at which a region goes last. The rest is for viewers who are on their way.
	nearCapacity = 0.9
	// hysteresis is the share of a threshold below which a rate has to fall to count as under it again.
	hysteresis = 0.9
)

// traffic is where a region's rate to viewers stands against its thresholds.
type traffic struct{ beyondPrepaid, nearCapacity bool }

// noteTraffic is called when a rate or a threshold may have changed.
func (r *region) noteTraffic(f *File) {
	if r.Prepaid == 0 && r.Capacity == 0 {
		r.traffic = traffic{}
		return
	}
	var rate float64
	for _, n := range r.serving() {
		if !n.lost {
			rate += 1e6 * max(n.beat.SendMbps-n.toPeers(f), 0)
		}
	}
	reached := func(before bool, threshold float64) bool {
		return threshold > 0 && (rate >= threshold || before && rate >= hysteresis*threshold)
	}
	r.traffic = traffic{reached(r.traffic.beyondPrepaid, float64(r.Prepaid)), reached(r.traffic.nearCapacity, nearCapacity*float64(r.Capacity))}
}

// quote is the price of a region's next gigabyte to viewers. It is infinite if the region should get no viewers of others.
type quote struct {
	price  float64
	reason string // "" = it is the list price
}

func (s *topology) quote(r *region) quote {
	unreported := func(n *node) bool { return !n.cordoned && (n.lost || n.heard.IsZero()) }
	switch _, up := r.health(); {
	case up == 0:
		return quote{math.Inf(1), "no edge is up"}
	case r.nodes[0].failed():
		return quote{math.Inf(1), "its origin has failed"}
	case r.traffic.nearCapacity:
		return quote{math.Inf(1), "near its capacity"}
	case r.Prepaid > 0 && !r.traffic.beyondPrepaid && !slices.ContainsFunc(r.serving(), unreported):
		return quote{0, "prepaid"}
	}
	if price := s.file.ViewerPrice(r.ID); price != nil {
		return quote{price: *price}
	}
	return quote{MaxPrice, "no price"}
}

// steer orders an offer by price if the file has a latency budget, and tells players when its order matters.
// d is nil if the stream is unknown.
func (s *topology) steer(offer selection.Offer, d *Demand) selection.Offer {
	if offer.Degraded || !s.file.Affinity && s.file.LatencyBudget == 0 {
		return offer
	}
	if offer.Steering = (&selection.Steering{BudgetMs: s.file.LatencyBudget.Milliseconds()}); s.file.LatencyBudget == 0 {
		return offer
	}
	prices, list := s.pricesFor(d), offer.Relays
	slices.SortStableFunc(list, func(a, b selection.Relay) int { return cmp.Compare(prices[a.Region], prices[b.Region]) })
	for i := 1; i < len(list); i++ {
		if list[i].Tier = list[i-1].Tier; prices[list[i].Region] > prices[list[i-1].Region] {
			list[i].Tier++
		}
	}
	return offer
}

// pricesFor returns the price of a gigabyte to the next viewer of a stream, by region.
func (s *topology) pricesFor(d *Demand) map[string]float64 {
	prices := make([]float64, len(s.regions))
	for i, r := range s.regions {
		prices[i] = s.quote(r).price
	}
	if d != nil {
		s.addCopyShares(prices, *d)
	}
	byRegion := make(map[string]float64, len(prices))
	for i, r := range s.regions {
		byRegion[r.ID] = prices[i]
	}
	return byRegion
}

// priceOrder lists the regions in the order of their prices, each with the reason; nil if prices do not steer.
func (s *topology) priceOrder() (lines []string) {
	if s.file.LatencyBudget == 0 {
		return nil
	}
	for _, r := range slices.SortedStableFunc(slices.Values(s.servingRegions()), func(a, b *region) int { return cmp.Compare(s.quote(a).price, s.quote(b).price) }) {
		q := s.quote(r)
		lines = append(lines, fmt.Sprintf("%s (%s)", r.ID, cmp.Or(q.reason, fmt.Sprintf("%g %s a GB", q.price, s.file.Currency))))
	}
	return lines
}
