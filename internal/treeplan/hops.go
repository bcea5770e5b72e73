package treeplan

import (
	"slices"
	"time"
)

// Hop is a link of a stream's tree.
type Hop struct {
	From, To string // regions; From sends
	// Delay is the time from the source to To, and Late how much more that is than over the direct link. Both are 0 unless
	// Measured.
	Delay, Late time.Duration
	Measured    bool
}

// Hops returns the links that bring a stream to its audience, each after the one that feeds it; nil if it has no tree.
func (p *Plan) Hops(s Stream) []Hop {
	t, _ := p.Tree(s.Path, s.Source)
	if t == nil {
		return nil
	}
	return p.hops(t, s)
}

// HopsFromHome is Hops for a fleet in which every region pulls from home. The plan must have the stream's source.
func (p *Plan) HopsFromHome(s Stream, home string) []Hop {
	return p.hops(throughHome(len(p.Regions), slices.Index(p.Regions, s.Source), slices.Index(p.Regions, home)), s)
}

func (p *Plan) hops(whole Tree, s Stream) (hops []Hop) {
	index := indexOf(p.Regions)
	source := index[s.Source]
	t, into := whole.pruned(audienceOf(s, index)), map[int]Hop{source: {Measured: true}}
	for _, at := range t.descend(nil, source)[1:] {
		parent := int(t[at])
		h, link, direct := Hop{From: p.Regions[parent], To: p.Regions[at]}, p.RoundTrips[parent][at], p.RoundTrips[source][at]
		if into[parent].Measured && link > 0 && direct > 0 {
			h.Measured, h.Delay = true, into[parent].Delay+link/2
			h.Late = h.Delay - direct/2
		}
		into[at], hops = h, append(hops, h)
	}
	return hops
}

// Unmeasured returns the number of pairs of regions whose round trip is unknown.
func (p *Plan) Unmeasured() (pairs int) {
	for from, row := range p.RoundTrips {
		for _, roundTrip := range row[:from] {
			if roundTrip == 0 {
				pairs++
			}
		}
	}
	return pairs
}
