package fleet

import (
	"math"
	"slices"
)

// gigabytesAnHour is what 1 Mbit/s amounts to.
const gigabytesAnHour = 1e6 / 8 * 3600 / Gigabyte

func perHour(mbps, price float64) *float64 {
	return new(math.Round(mbps*gigabytesAnHour*price*1e6) / 1e6)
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
				l.CostPerHour = perHour(*l.Mbps, f.LinkPrice(l.To, l.From))
				l.BackCostPerHour = *perHour(l.BackMbps, f.LinkPrice(l.From, l.To))
				*l.CostPerHour += l.BackCostPerHour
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
		r.CostPerHour = perHour(toViewers, f.ViewerPrice(r.ID))
	}
}

// AddServices adds the services of the fleet f, and what their traffic costs in each region.
func (o *Overview) AddServices(f *File, all []Service) {
	o.Services = all
	for _, r := range o.Regions {
		for _, s := range all {
			if s.Region == r.ID && r.CostPerHour != nil {
				*r.CostPerHour += *perHour(s.SendMbps, f.ViewerPrice(r.ID))
			}
		}
	}
}

// PaidLinks returns each direction of a link that costs something at present, as a link over which From pulls. Only From, To
// and CostPerHour are set.
func (o Overview) PaidLinks() (paid []Link) {
	for _, l := range slices.Concat(o.Links, o.OtherLinks) {
		if l.CostPerHour != nil && *l.CostPerHour > l.BackCostPerHour {
			paid = append(paid, Link{From: l.From, To: l.To, CostPerHour: new(*l.CostPerHour - l.BackCostPerHour)})
		}
		if l.BackCostPerHour > 0 {
			paid = append(paid, Link{From: l.To, To: l.From, CostPerHour: &l.BackCostPerHour})
		}
	}
	return paid
}

// CostPerHour returns what the traffic of all links and regions costs at its present rates.
func (o Overview) CostPerHour() (sum float64) {
	add := func(cost *float64) {
		if cost != nil {
			sum += *cost
		}
	}
	for _, r := range o.Regions {
		add(r.CostPerHour)
	}
	for _, links := range [][]Link{o.Links, o.OtherLinks} {
		for _, l := range links {
			add(l.CostPerHour)
		}
	}
	return sum
}
