package treeplan

import "slices"

// gigabytesAnHour is what 1 Mbit/s amounts to.
const gigabytesAnHour = 1e6 / 8 * 3600 / 1e9

// Bill is what the links between regions cost in an hour, at the streams' present rates and audiences.
type Bill struct {
	Planned float64
	// Cheapest is the cost of the cheapest trees that were found without regard to delays, capacities and links that are down.
	Cheapest float64
	FromHome float64 // if every region pulled every stream from home

	Streams  int // that cross between regions
	OwnTrees int // those of them that do not follow a default tree
	// TooLight counts the streams that were not considered for a tree of their own, because the lists of peers are full.
	TooLight int
	// Overloaded lists the links on which the plan exceeds a capacity, each as its sender and receiver.
	Overloaded  [][2]string
	Avoided     [][2]string // links that count as down
	OnProbation []string    // regions that have just returned, and pass nothing on yet
}

// Bill returns that of the plan which Next has just returned.
func (p *Planner) Bill(plan *Plan, streams []Stream) (b Bill) {
	n := p.finder.network
	b.OnProbation = p.steadier.onProbation
	if p.unbound == nil {
		p.unbound = newFinder(n.unbound())
	}
	p.unbound.beginRound()
	used, home, pathSize := newLoad(n), slices.Index(plan.Regions, n.Home), 0
	for _, d := range demandsOf(n, streams) {
		t, own := plan.Tree(d.Path, d.Source)
		used.add(t, d.audience, d.Mbps)
		cheapest := p.unbound.cheapest(p.unbound.graph(d.source), d.audience, nil, t)
		gigabytes, planned := d.Mbps*gigabytesAnHour, d.price(n, t)
		b.Planned += gigabytes * planned
		b.Cheapest += gigabytes * min(planned, d.price(n, cheapest))
		b.FromHome += gigabytes * d.price(n, throughHome(len(t), d.source, home))
		b.Streams++
		pathSize += sizeOf(d.Path)
		if own {
			b.OwnTrees++
		} else if pathSize > roomForNew {
			b.TooLight++
		}
	}
	for _, a := range used.limited {
		if used.exceeds(a, 0, 1) {
			b.Overloaded = append(b.Overloaded, [2]string{plan.Regions[a.from], plan.Regions[a.to]})
		}
	}
	for from, row := range n.Links {
		for to, l := range row {
			if l.Down && from < to {
				b.Avoided = append(b.Avoided, [2]string{plan.Regions[from], plan.Regions[to]})
			}
		}
	}
	return b
}

// unbound returns the network with nothing but its prices.
func (n Network) unbound() Network {
	n = n.clone()
	n.Budget = NoBudget
	for from, row := range n.Links {
		n.Regions[from].Leaf = false
		for to, l := range row {
			row[to] = Link{Price: l.Price}
		}
	}
	return n
}

// throughHome returns the tree of a fleet without a plan. If home is missing, -1, the source takes its place.
func throughHome(regions, source, home int) Tree {
	if home < 0 {
		home = source
	}
	t := slices.Repeat(Tree{byte(home)}, regions)
	t[home] = byte(source)
	t[source] = none
	return t
}
