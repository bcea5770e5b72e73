package selection

import (
	"cmp"
	"math"
	"slices"
)

// MaxHope is the maximum length of a degraded list, unless the regions alone make it longer.
const MaxHope = 32

// seat is the load that each new viewer adds to an edge until the next heartbeat. It is more than most viewers cause,
// so that a rush of viewers spreads over all edges.
const seat = 0.01

// Regions returns the least loaded edges of each region, at most perRegion, in the order of the regions. Ties are
// broken by id.
//
// It uses the first of these sets that is not empty: edges that are up with an origin that is not down; edges that are
// up; the same for saturated edges; all edges that are not cordoned; all edges.
//
// Edges that are up are joined by those not heard from yet, behind the others of their region: when the API has just
// started, its first viewers would otherwise all go to the first edges that it hears from, and know no other.
func Regions(regions []Region, perRegion int) Offer {
	for _, status := range []Status{Up, Saturated} {
		for _, orphans := range []bool{false, true} {
			offer := pick(regions, perRegion, func(r *Region, e *Edge) bool {
				return e.Status == status && (orphans || !r.OriginDown)
			})
			if len(offer) > 0 && status == Up {
				offer = pick(regions, perRegion, func(r *Region, e *Edge) bool {
					return (e.Status == Up || e.Status == Unknown) && (orphans || !r.OriginDown)
				})
			}
			if len(offer) > 0 {
				return Offer{Relays: offer}
			}
		}
	}
	return Offer{Relays: hope(regions, perRegion), Degraded: true}
}

// hope returns more than perRegion edges, because none is known to work. Those known to be down come last.
func hope(regions []Region, perRegion int) []Relay {
	wanted := func(_ *Region, e *Edge) bool { return e.Status != Cordoned }
	if len(pick(regions, 1, wanted)) == 0 {
		wanted = func(*Region, *Edge) bool { return true }
	}
	offer := pick(regions, perRegion, wanted)
	for {
		perRegion++
		more := pick(regions, perRegion, wanted)
		if len(more) == len(offer) || len(more) > MaxHope {
			return bestFirst(regions, offer)
		}
		offer = more
	}
}

func bestFirst(regions []Region, offer []Relay) []Relay {
	status := make(map[string]Status)
	for _, r := range regions {
		for _, e := range r.Edges {
			status[e.ID] = e.Status
		}
	}
	slices.SortStableFunc(offer, func(a, b Relay) int { return cmp.Compare(status[a.ID], status[b.ID]) })
	return offer
}

func pick(regions []Region, perRegion int, wanted func(*Region, *Edge) bool) []Relay {
	var offer []Relay
	for i := range regions {
		r := &regions[i]
		var fit []*Edge
		for j := range r.Edges {
			if wanted(r, &r.Edges[j]) {
				fit = append(fit, &r.Edges[j])
			}
		}
		slices.SortFunc(fit, lighter)
		for _, e := range fit[:min(perRegion, len(fit))] {
			offer = append(offer, relay(r.ID, e))
		}
	}
	return offer
}

// lighter compares edges by status, affinity, load and id.
func lighter(a, b *Edge) int {
	return cmp.Or(cmp.Compare(a.Status, b.Status), cmp.Compare(b.affinity, a.affinity), cmp.Compare(a.load(), b.load()), cmp.Compare(a.ID, b.ID))
}

// load is the load at the last heartbeat plus that of the viewers sent there since. Otherwise all viewers between two
// heartbeats would go to the same edge.
func (e *Edge) load() float64 { return e.Load + cmp.Or(e.seat, seat)*float64(e.Seated) }

// Place is a location in degrees, north and east positive.
type Place struct {
	Lat, Lon float64
}

// Distance returns the great-circle distance in kilometres.
func (p Place) Distance(q Place) float64 {
	const earth, degree = 6371, math.Pi / 180
	lat, lon := math.Sin((q.Lat-p.Lat)*degree/2), math.Sin((q.Lon-p.Lon)*degree/2)
	h := lat*lat + math.Cos(p.Lat*degree)*math.Cos(q.Lat*degree)*lon*lon
	return 2 * earth * math.Asin(math.Sqrt(min(1, h)))
}

// Nearest returns the id of the metro nearest to a place, "" if there are none.
func Nearest(metros map[string]Place, p Place) (nearest string) {
	least := math.Inf(1)
	for id, at := range metros {
		d := p.Distance(at)
		if cmp.Or(cmp.Compare(d, least), cmp.Compare(id, nearest)) < 0 {
			nearest, least = id, d
		}
	}
	return nearest
}
