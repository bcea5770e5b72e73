package treeplan

import "slices"

// headroom is the share of its capacity up to which streams are moved onto a link. They stay until it is full, so a
// bitrate that varies does not move them back and forth.
const headroom = 0.9

// load is the Mbit/s that trees put on the links that have a capacity.
type load struct {
	network Network
	limited []arc
	mbps    map[arc]float64
}

func newLoad(n Network) *load {
	l := &load{network: n, mbps: make(map[arc]float64)}
	for from, row := range n.Links {
		for to, link := range row {
			if link.Mbps > 0 {
				l.limited = append(l.limited, arc{from, to})
			}
		}
	}
	return l
}

// add puts a stream on the links of a tree, or with a negative rate takes it off.
func (l *load) add(t Tree, audience []int, mbps float64) {
	for a := range t.arcs(audience) {
		if l.network.Links[a.from][a.to].Mbps > 0 {
			l.mbps[a] += mbps
		}
	}
}

// exceeds reports whether a further rate would fill a link beyond a share of its capacity.
func (l *load) exceeds(a arc, mbps, share float64) bool {
	capacity := l.network.Links[a.from][a.to].Mbps
	return capacity > 0 && cheaper(share*capacity, l.mbps[a]+mbps)
}

// closedTo returns the links that a stream should avoid: those of its present tree that it overfills, and others that
// lack the headroom.
func (l *load) closedTo(d demand, present Tree) []arc {
	if len(l.limited) == 0 {
		return nil
	}
	used := present.pruned(d.audience)
	return slices.DeleteFunc(slices.Clone(l.limited), func(a arc) bool {
		if int(used[a.to]) == a.from {
			return !l.exceeds(a, d.Mbps, 1)
		}
		return !l.exceeds(a, d.Mbps, headroom)
	})
}
