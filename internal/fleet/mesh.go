package fleet

import (
	"cmp"
	"math"
	"slices"
)

// SpareCost is added to the price of a spare link, unless the file's prices are so high that it takes more to put the
// link above every normal route.
const SpareCost = 1_000_000

// maxSpareCost keeps a route over several spare links well below the 2^29 that relays add for a full link.
const maxSpareCost = 1 << 26

// deputies is the number of origins besides home to which every other origin has a link. These hold the fleet together
// without home.
const deputies = 2

// maxEdgeSpares limits the spare links of an edge, each of which announces every broadcast.
const maxEdgeSpares = 16

// Mesh returns all relays that the one at a URL dials: the one of [State.Peers] first, then those that give it a second
// route. ok is false for a relay that is not in the file.
//
// An edge has a spare link to another origin. An origin has a link to each origin with which link_costs pairs
// it, and spare links to the deputies, the origins nearest to home. A link between origins carries both directions, and
// is dialled by the one farther from home. A plan adds the links that its trees need.
//
// A cordon removes no link, since it may be the last that works. The links that it concerns become a last resort, and others
// take their place.
func (s *topology) Mesh(url string) ([]Peer, bool) {
	n := s.at(url)
	if n == nil {
		return nil, false
	}
	list := append(s.peers(n), s.others(n)...)
	return append(list, s.lifelines(n, list)...), true
}

// lifelines returns the links that a node has from an earlier list, for as long as no link of its present list is up.
func (s *topology) lifelines(n *node, present []Peer) (list []Peer) {
	isUp := func(url string) bool { l, _ := n.reports(url, false); return l.Up }
	if len(present) == 0 || len(n.links) == 0 || slices.ContainsFunc(present, func(p Peer) bool { return isUp(p.URL) }) {
		return nil
	}
	for _, to := range s.origins {
		if isUp(to.URL) {
			list = append(list, s.lastResort(n, to))
		}
	}
	return list
}

// others returns the peers of a node besides its upstream.
func (s *topology) others(n *node) []Peer {
	if n.role == Edge {
		return s.spareOfEdge(n)
	}
	var list []Peer
	for _, to := range s.origins[:n.rank] {
		switch {
		case to == s.home || !s.dialsAnyway(n, to):
		case n.cordoned || to.cordoned:
			list = append(list, s.lastResort(n, to))
		default:
			list = append(list, s.peer(n, to, !s.paired(n, to)))
		}
	}
	return append(list, s.treeLinks(n)...)
}

// dialsAnyway reports whether one origin dials another, whether or not a tree needs that.
func (s *topology) dialsAnyway(n, to *node) bool {
	switch {
	case to.rank >= n.rank:
		return false
	case to == s.home:
		return true
	}
	return s.paired(n, to) || !s.file.NoSpareLinks && s.isDeputy(to)
}

// isDeputy reports whether an origin is among the nearest to home. Cordoned ones do not count towards their number.
func (s *topology) isDeputy(n *node) bool {
	nearer := 0
	for _, other := range s.origins[1:n.rank] {
		if !other.cordoned {
			nearer++
		}
		if nearer == deputies {
			return false
		}
	}
	return true
}

// spareOfEdge returns the first origin that an edge does not pull from. Home comes first, since any other may pull
// through the edge's own origin and then be no second route.
//
// With near origins it returns the further ones too: the only one that is sure to be a second route is the publisher's.
// The edge's own origin and the others that a cordon makes it pass over are its last resort.
func (s *topology) spareOfEdge(n *node) []Peer {
	most := 1
	switch {
	case s.file.NoSpareLinks:
		most = 0
	case s.file.NearOrigins:
		most = maxEdgeSpares
	}
	var spares []Peer
	passedOver := s.otherUpstream(n)
	for _, to := range s.origins {
		switch {
		case len(spares) == most, to == s.upstream(n), to.Joined && (!n.Joined || spares != nil):
		case slices.ContainsFunc(passedOver, func(p Peer) bool { return p.ID == to.ID }):
		case to.cordoned:
			passedOver = append(passedOver, s.lastResort(n, to))
		default:
			spares = append(spares, s.peer(n, to, true))
		}
	}
	return append(spares, passedOver...)
}

// otherUpstream returns, for an edge whose origin is cordoned, the link to that origin or to home: whichever is not its upstream.
func (s *topology) otherUpstream(n *node) []Peer {
	own := n.region.nodes[0]
	switch {
	case n.role != Edge || !own.cordoned || own == s.home:
		return nil
	case s.upstream(n) == own:
		return []Peer{s.lastResort(n, s.home)}
	}
	return []Peer{s.lastResort(n, own)}
}

// lastResort returns a link that costs more than a spare one.
func (s *topology) lastResort(n, to *node) Peer {
	p := s.peer(n, to, true)
	p.Cost, p.Egress = p.Cost+s.spareCost, p.Egress+s.spareCost
	return p
}

// peer returns the link that a node dials to another.
func (s *topology) peer(n, to *node, spare bool) Peer {
	between := s.file.LinkCost(n.region.ID, to.region.ID)
	if spare {
		between += s.spareCost
	}
	p := Peer{ID: to.ID, URL: to.URL, Cost: to.Cost + between, Egress: n.Cost + between, Spare: spare, Upstream: n.role == Edge}
	if s.inTree(n, to) {
		p.Spare, p.Tree = false, true
	}
	if to.price.on {
		p.Cost += SilentCost
	}
	if p.Capacity = s.file.capacities[pair(n.region.ID, to.region.ID)]; n.role == Edge {
		p.Capacity = 0 // the file states what is between two origins
	}
	return p
}

// rankOrigins orders the origins: home, then by the price of their link with it, then as in the file. Those of
// transit regions follow, and those that have joined come last.
func (s *topology) rankOrigins() {
	s.origins = []*node{s.home}
	for _, r := range s.regions {
		if r != s.home.region {
			s.origins = append(s.origins, r.nodes[0])
		}
	}
	price := func(n *node) uint64 {
		if n.Joined {
			return math.MaxUint64
		}
		if n.region.Transit {
			return math.MaxUint64 - 1
		}
		return s.file.LinkCost(n.region.ID, s.file.Home)
	}
	slices.SortStableFunc(s.origins[1:], func(a, b *node) int { return cmp.Compare(price(a), price(b)) })
	for rank, n := range s.origins {
		n.rank = rank
	}
	s.spareCost = max(SpareCost, s.file.dearestRoute()+1)
}

// dearestRoute returns a price that no route without spare links exceeds: it leaves each origin once at most.
func (f *File) dearestRoute() (sum uint64) {
	dearest := make(map[string]uint64)
	for regions, cost := range f.linkCosts {
		for _, id := range regions {
			dearest[id] = max(dearest[id], cost)
		}
	}
	for _, r := range f.Regions {
		sum += r.Origin.Cost + SilentCost + dearest[r.ID]
	}
	return sum
}
