package fleet

import (
	"slices"

	"github.com/moqmesh/moqmesh/control/selection"
)

// MaxOrigins limits the origins that a publisher is told of.
const MaxOrigins = 4

// Origins returns the origins that can take a publisher, best first: those that are neither down nor cordoned, home and
// then the nearest to it. Cordoned ones take it if no other works. If all are down, or the fleet has no spare links, it
// returns home.
func (s *topology) Origins() (list []selection.Relay) {
	for _, cordoned := range []bool{false, true} {
		for _, n := range s.origins {
			if n.condition != Down && n.cordoned == cordoned && s.takesAnyPublisher(n) && !s.file.NoSpareLinks && len(list) < MaxOrigins {
				list = append(list, n.relay())
			}
		}
		if list != nil {
			return list
		}
	}
	return []selection.Relay{s.home.relay()}
}

func (n *node) takesPublishers() bool { return n.condition != Down && !n.cordoned && !n.Joined }

// takesAnyPublisher reports whether publishers that have not named its region may be sent to an origin.
func (s *topology) takesAnyPublisher(n *node) bool {
	return n == s.home || !n.Joined && !n.region.Transit
}

// Source returns the origin for a publisher that takes only one: home, or the origin that stands in for it.
func (s *topology) Source() selection.Relay { return s.source().relay() }

func (n *node) relay() selection.Relay {
	return selection.Relay{URL: n.URL, Region: n.region.ID, ID: n.ID}
}

// source returns the origin where broadcasts enter the fleet. That is home, unless it is down and relays have second
// routes.
func (s *topology) source() *node {
	if s.home.condition != Down || s.file.NoSpareLinks || !s.meshed() {
		return s.home
	}
	for _, cordoned := range []bool{false, true} {
		for _, n := range s.origins[1:] {
			if n.cordoned == cordoned && s.takesAnyPublisher(n) && (n.condition != Down || n.why == CutOff) { // without home it has nothing to pull from
				return n
			}
		}
	}
	return s.home
}

// standIn returns the id of the region whose origin stands in for home; "" = none does.
func (s *topology) standIn() string {
	if n := s.source(); n != s.home {
		return n.region.ID
	}
	return ""
}

// meshed reports whether any relay dials more than its upstream, which those of earlier releases do not, or none that runs
// has more to dial.
func (s *topology) meshed() bool {
	needed := false
	for _, n := range s.nodes {
		for _, p := range s.others(n) {
			if _, dials := n.reports(p.URL, false); dials {
				return true
			}
			needed = needed || !n.lost
		}
	}
	return !needed
}

// linked reports whether a node has the link that it dials to another, as far as is known. A relay whose agent is silent
// may still work, so it is taken to have the link to its upstream.
func (s *topology) linked(n, to *node) bool {
	if l, ok := n.reports(to.URL, false); ok {
		return l.Up
	}
	return to == s.upstream(n) && (n.lost || n.trouble() == "")
}

// supplied reports whether links between origins lead from the source to an origin.
func (s *topology) supplied(origin *node) bool {
	reached := []*node{s.source()}
	for i := 0; i < len(reached) && !slices.Contains(reached, origin); i++ {
		for _, n := range s.origins {
			if !slices.Contains(reached, n) && (s.linked(n, reached[i]) || s.linked(reached[i], n)) {
				reached = append(reached, n)
			}
		}
	}
	return slices.Contains(reached, origin)
}

// starved reports whether a node has no link over which broadcasts can come.
func (s *topology) starved(n *node) bool {
	if n.troubled.IsZero() || n.beat.RelayLinks == nil || n == s.home {
		return false
	}
	if n.role == Edge {
		return *n.beat.RelayLinks == 0
	}
	foreign := *n.beat.RelayLinks // links that the fleet file does not explain
	for _, to := range s.origins {
		if l, ok := n.reports(to.URL, false); ok && l.Up {
			foreign--
		}
	}
	return foreign <= 0 && !s.supplied(n)
}

// failed reports whether an origin passes no broadcasts on.
func (n *node) failed() bool { return n.lost || n.cutFromHome() }

// bypasses reports whether an edge has a link to a working origin of another region.
func (n *node) bypasses(origins []*node) bool {
	return slices.ContainsFunc(origins, func(to *node) bool {
		l, _ := n.reports(to.URL, false)
		return l.Up && to.region != n.region && !to.failed()
	})
}

// stranded reports whether no broadcast reaches the edges of a region.
func (r *region) stranded() bool {
	return r.nodes[0].failed() && !slices.ContainsFunc(r.nodes[1:], func(n *node) bool { return n.bypasses(r.origins) })
}
