package planning

import (
	"sync"

	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// handout is a plan, with the branches of each region worked out when its origin first asks.
type handout struct {
	plan     *treeplan.Plan // nil = there is none
	branches map[string]func() []treelist.Branch
}

func newHandout(p *treeplan.Plan) *handout {
	h := &handout{plan: p, branches: make(map[string]func() []treelist.Branch)}
	if p == nil {
		return h
	}
	for _, region := range p.Regions {
		h.branches[region] = sync.OnceValue(func() []treelist.Branch { return p.Branches(region) })
	}
	return h
}

// Part is what the list of peers of one relay says about trees.
type Part struct {
	Trees *treelist.List // nil = the relay is in none
	// Follows: the relay is an origin of a fleet that has plans, so it should ask often.
	Follows bool
	// Unknown: there may be a plan, but the store has not been read since the start.
	Unknown bool
}

// PartOf returns that of the relay at a URL.
func (s *Service) PartOf(url string) Part {
	if !s.Enabled() {
		return Part{}
	}
	region, origins := s.cfg.Tracker.TreeRelays(url)
	part, h := Part{Follows: region != ""}, s.handout.Load()
	if h == nil {
		part.Unknown = part.Follows
	} else if branches := h.branches[region]; branches != nil {
		part.Trees = treelist.New(branches(), origins)
	}
	return part
}
