package selection

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// MaxMeasured is the maximum length of the list for a viewer whose metro is known. The viewer connects to the first
// Ahead at once, and to the others if these fail.
const (
	MaxMeasured = 4
	Ahead       = 3
)

// trial is the last position, from 0, for an edge without measurements: the last one that viewers connect to at once.
const trial = Ahead - 1

// candidate is an edge as seen by one viewer.
type candidate struct {
	*Edge
	region   string
	measured bool // by viewers of the same network or metro
	figure   time.Duration
	known    bool // by viewers elsewhere
	near     nearness
	distance float64
}

// nearness is the location of an edge relative to a viewer.
type nearness uint8

const (
	sameNetwork nearness = iota
	sameMetro
	elsewhere
)

// Offer returns the list for a viewer. Edges measured by viewers of the same network or metro come first, the fastest
// first. Then come the edges in the viewer's network, in its metro and in the nearest metros; within each group, those
// measured by viewers elsewhere are first. One of the first three is an unmeasured edge of the viewer's metro, each in
// turn: see Tried. Edges not heard from yet fill a short list.
//
// If the viewer's metro is unknown, the list holds the first entries of [Regions], from as many regions as possible.
// While no edge is up, everybody gets the complete list.
func (m *Measurements) Offer(now time.Time, v Viewer, regions []Region, perRegion int) Offer {
	regions = m.Reachable(now, regions)
	list := m.candidates(now, v, regions, Up)
	if len(list) == 0 {
		offer := few(Regions(regions, perRegion))
		m.offered(regions, offer.Relays)
		return offer
	}
	slices.SortFunc(list, better)
	var offer Offer
	if i := m.pickTrial(now, v, list); i >= 0 {
		c := list[i]
		list = slices.Delete(list, i, i+1)
		at := slot(list, i, c)
		list = slices.Insert(list, at, c)
		if at <= trial { // otherwise nobody would connect to it
			offer.Trial = c.ID
		}
	}
	if len(list) < MaxMeasured { // as in Regions
		unheard := m.candidates(now, v, regions, Unknown)
		slices.SortFunc(unheard, better)
		list = append(list, unheard...)
	}
	for _, c := range list[:min(MaxMeasured, len(list))] {
		offer.Relays = append(offer.Relays, relay(c.region, c.Edge))
		m.active[c.Metro] = true
	}
	return ahead(offer)
}

// slot returns the position for an edge on trial that was at i. It moves forward if necessary, but not past nearer
// edges without measurements.
func slot(list []candidate, i int, c candidate) int {
	at := min(trial, i)
	for at < i && !list[at].measured && list[at].near < c.near {
		at++
	}
	return at
}

// few shortens a list to MaxMeasured: the best edge of each region comes before the second of any. A degraded list
// stays complete.
func few(offer Offer) Offer {
	if offer.Degraded || len(offer.Relays) <= MaxMeasured {
		return ahead(offer)
	}
	of, turn := make(map[string]int), make(map[string]int) // by region, by relay
	for _, r := range offer.Relays {
		turn[r.ID] = of[r.Region]
		of[r.Region]++
	}
	slices.SortStableFunc(offer.Relays, func(a, b Relay) int { return cmp.Compare(turn[a.ID], turn[b.ID]) })
	offer.Relays = offer.Relays[:MaxMeasured]
	return ahead(offer)
}

// ahead limits the relays to which viewers connect at once.
func ahead(offer Offer) Offer {
	if len(offer.Relays) > Ahead {
		offer.Ahead = Ahead
	}
	return offer
}

// offered records the metros of edges offered by Regions.
func (m *Measurements) offered(regions []Region, relays []Relay) {
	for _, r := range regions {
		for _, e := range r.Edges {
			if slices.ContainsFunc(relays, func(o Relay) bool { return o.ID == e.ID }) {
				m.active[e.Metro] = true
			}
		}
	}
}

// candidates returns the edges of one status, in regions that have an upstream.
func (m *Measurements) candidates(now time.Time, v Viewer, regions []Region, status Status) (list []candidate) {
	at, ok := m.metros[v.Metro]
	if !ok {
		return nil
	}
	for i := range regions {
		r := &regions[i]
		for j := range r.Edges {
			e := &r.Edges[j]
			if e.Status != status || r.OriginDown {
				continue
			}
			c := candidate{Edge: e, region: r.ID, known: fresh(now, m.measured[e.ID]), near: elsewhere, distance: math.Inf(1)}
			c.figure, c.measured = m.figure(now, v, e.ID)
			if place, ok := m.metros[e.Metro]; ok {
				c.distance = at.Distance(place)
			}
			switch {
			case e.ASN != 0 && e.ASN == v.ASN:
				c.near = sameNetwork
			case e.Metro == v.Metro:
				c.near = sameMetro
			}
			list = append(list, c)
		}
	}
	return list
}

// better compares candidates in the order of Offer. Ties are broken by affinity, by load unless both are measured, and by id.
func better(a, b candidate) int {
	if a.measured || b.measured {
		return cmp.Or(first(a.measured, b.measured), cmp.Compare(a.figure, b.figure), cmp.Compare(b.affinity, a.affinity), cmp.Compare(a.ID, b.ID))
	}
	by := cmp.Compare(a.near, b.near)
	if a.near == elsewhere { // each metro is a group
		by = cmp.Or(by, cmp.Compare(a.distance, b.distance))
	}
	return cmp.Or(by, first(a.known, b.known), cmp.Compare(a.distance, b.distance),
		cmp.Compare(b.affinity, a.affinity), cmp.Compare(a.load(), b.load()), cmp.Compare(a.ID, b.ID))
}

// first orders true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
