package fleet

import (
	"strconv"

	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// TwoWay reports whether origins also send streams over the links that they dial.
func (f *File) TwoWay() bool { return f.NearOrigins || f.CheapestTrees }

// SetPlan replaces the plan whose links the origins dial; nil = there is none.
func (s *State) SetPlan(p *treeplan.Plan) { s.lastPlan = p }

// plan returns the plan in force; nil = there is none, or the file no longer wants one.
func (s *topology) plan() *treeplan.Plan {
	if !s.file.CheapestTrees {
		return nil
	}
	return s.lastPlan
}

// inTree reports whether the plan has a link between two origins, whichever of them dials it.
func (s *topology) inTree(a, b *node) bool {
	p := s.plan()
	return p != nil && a.role == Origin && (p.Dials(a.region.ID, b.region.ID) || p.Dials(b.region.ID, a.region.ID))
}

// paired reports whether link_costs gives two origins a link. Under a plan that lasts only while a tree uses it.
func (s *topology) paired(a, b *node) bool {
	if !s.file.names(a.region.ID, b.region.ID) {
		return false
	}
	p := s.plan()
	return p == nil || !p.Settled || s.inTree(a, b) || !p.Has(a.region.ID) || !p.Has(b.region.ID)
}

// treeLinks returns the links that an origin dials only because trees need them. They have the price of spare links, so
// they carry nothing that the plan does not put there.
func (s *topology) treeLinks(n *node) (list []Peer) {
	p := s.plan()
	if p == nil {
		return nil
	}
	for _, to := range s.origins {
		if p.Dials(n.region.ID, to.region.ID) && !s.dialsAnyway(n, to) && !s.dialsAnyway(to, n) && (n.Joined || !to.Joined) {
			list = append(list, s.peer(n, to, true))
		}
	}
	return list
}

// TreeRelays returns the region whose origin is at a URL, and the origins of all regions by their ids. The region is ""
// if there is none, or if its origin is known to follow no plans.
func (s *topology) TreeRelays(url string) (region string, origins map[string]treelist.TreeRelay) {
	n := s.at(url)
	if n == nil || n.role != Origin || n.beat.RelayOK && !n.beat.RelayTrees {
		return "", nil
	}
	origins = make(map[string]treelist.TreeRelay, len(s.origins))
	for _, o := range s.origins {
		id, err := strconv.ParseUint(o.beat.RelayID, 10, 64)
		if err != nil { // it has not reported yet
			id = 0
		}
		origins[o.region.ID] = treelist.TreeRelay{URL: o.URL, ID: id}
	}
	return n.region.ID, origins
}
