package treeplan

import (
	"cmp"
	"slices"
)

// A list of peers names the streams that have their own trees, so their paths are limited, in bytes. A stream gets a tree
// if the heavier ones leave room below roomForNew, and keeps it below roomForOld. The gap keeps streams of similar
// weight from taking turns.
const (
	roomForNew = 384 << 10
	roomForOld = 480 << 10
	// leastPathSize is what a shorter path counts as, which limits the trees to 10,240.
	leastPathSize = 48
)

func sizeOf(path string) int { return max(len(path), leastPathSize) }

// demand is a stream that has to leave its region.
type demand struct {
	Stream
	source   int
	audience []int
	weight   float64 // its rate times the price of direct links
}

// demandsOf returns the streams that need links in a network, the heaviest first.
func demandsOf(n Network, streams []Stream) (all []demand) {
	index := indexOf(n.ids())
	for _, s := range streams {
		source, planned := index[s.Source]
		d := demand{Stream: s, source: source, audience: audienceOf(s, index)}
		if !planned || len(d.audience) == 0 {
			continue
		}
		for _, at := range d.audience {
			d.weight += s.Mbps * n.Links[source][at].Price
		}
		all = append(all, d)
	}
	slices.SortFunc(all, func(a, b demand) int { return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(a.Path, b.Path)) })
	return all
}

// price returns what a gigabyte of the stream costs on a tree, in money.
func (d demand) price(n Network, t Tree) (sum float64) {
	for a := range t.arcs(d.audience) {
		sum += n.Links[a.from][a.to].Price
	}
	return sum
}

// audienceOf returns the indexes of the regions that need a copy of a stream, in order.
func audienceOf(s Stream, index map[string]int) []int {
	audience := make([]int, 0, len(s.Audience))
	for _, id := range s.Audience {
		if at, ok := index[id]; ok && id != s.Source {
			audience = append(audience, at)
		}
	}
	slices.Sort(audience)
	return slices.Compact(audience)
}
