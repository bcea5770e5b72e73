package fleet

import (
	"math"
	"slices"
)

// gigabytesAnHour is what 1 Mbit/s amounts to.
const gigabytesAnHour = 1e6 / 8 * 3600 / Gigabyte

func perHour(mbps float64, price *float64) Cost {
	c := CostOf(mbps, 1, price)
	c.Amount = math.Round(c.Amount*1e6) / 1e6
	return c
}

func costIn(amount *float64, unpricedMbps float64) Cost {
	if amount == nil {
		return Cost{}
	}
	return Cost{*amount, unpricedMbps}
}

// PerHour returns the cost of both directions, which is zero if the rates are unknown.
func (l Link) PerHour() Cost { return costIn(l.CostPerHour, l.UnpricedMbps) }

// PerHour returns the cost of the traffic to viewers, which is zero if the file has no prices.
func (r RegionFull) PerHour() Cost { return costIn(r.CostPerHour, r.UnpricedMbps) }

func (r *RegionFull) addCost(c Cost) {
	c = c.Plus(r.PerHour())
	r.CostPerHour, r.UnpricedMbps = &c.Amount, c.UnpricedMbps
}

// toPeers returns the Mbit/s that a relay sends to those who pull from it: relays, archives and HLS servers.
func (n *node) toPeers(f *File) (mbps float64) {
	for _, l := range n.beat.Links {
		mbps += n.sendsBack(f, l)
		if l.Inbound && l.Mbps != nil {
			mbps += *l.Mbps
		}
	}
	return mbps
}

// addCosts adds what links and regions cost at their present rates, if the file has prices.
func (s *State) addCosts(doc *Overview) {
	f := s.file
	if doc.Currency = f.Currency; doc.Currency == "" {
		return
	}
	toRelays := make(map[string]float64) // by node
	for _, links := range [][]Link{doc.Links, doc.OtherLinks} {
		for i := range links {
			if l := &links[i]; l.Mbps != nil {
				back := perHour(l.BackMbps, f.LinkPrice(l.From, l.To))
				both := back.Plus(perHour(*l.Mbps, f.LinkPrice(l.To, l.From)))
				l.CostPerHour, l.UnpricedMbps = &both.Amount, both.UnpricedMbps
				l.BackCostPerHour, l.BackUnpricedMbps = back.Amount, back.UnpricedMbps
				toRelays[l.From] += l.BackMbps
				toRelays[l.To] += *l.Mbps
			}
		}
	}
	for i := range doc.Regions {
		r, toViewers := &doc.Regions[i], 0.0
		for _, n := range r.Nodes {
			if !n.Brief().Lost() {
				toViewers += max(0, n.SendMbps-max(toRelays[n.ID], s.nodes[n.ID].toPeers(f)))
			}
		}
		r.addCost(perHour(toViewers, f.ViewerPrice(r.ID)))
	}
}

// AddServices adds the services of the fleet f, and what their traffic costs in each region.
func (o *Overview) AddServices(f *File, all []Service) {
	o.Services = all
	for i, r := range o.Regions {
		for _, s := range all {
			if s.Region == r.ID && r.CostPerHour != nil {
				o.Regions[i].addCost(perHour(s.SendMbps, f.ViewerPrice(r.ID)))
			}
		}
	}
}

// PaidLinks returns each direction of a link that costs something at present, or has traffic without a price, as a link over which
// From pulls. Only From, To and the fields of [Link.PerHour] are set.
func (o Overview) PaidLinks() (paid []Link) {
	add := func(from, to string, amount, unpricedMbps float64) {
		if amount > 0 || unpricedMbps > 0 {
			paid = append(paid, Link{From: from, To: to, CostPerHour: &amount, UnpricedMbps: unpricedMbps})
		}
	}
	for _, l := range slices.Concat(o.Links, o.OtherLinks) {
		add(l.From, l.To, l.PerHour().Amount-l.BackCostPerHour, l.UnpricedMbps-l.BackUnpricedMbps)
		add(l.To, l.From, l.BackCostPerHour, l.BackUnpricedMbps)
	}
	return paid
}

// CostPerHour returns what the traffic of all links and regions costs at its present rates.
func (o Overview) CostPerHour() (sum Cost) {
	for _, r := range o.Regions {
		sum = sum.Plus(r.PerHour())
	}
	for _, l := range slices.Concat(o.Links, o.OtherLinks) {
		sum = sum.Plus(l.PerHour())
	}
	return sum
}
