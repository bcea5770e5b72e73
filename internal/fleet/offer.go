package fleet

import (
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
)

// ranks maps statuses to those of package selection.
var ranks = map[NodeStatus]selection.Status{
	Up: selection.Up, Saturated: selection.Saturated, Unknown: selection.Unknown, Down: selection.Down,
}

// Regions returns the input for selection.
func (s *offers) Regions() []selection.Region {
	regions := make([]selection.Region, len(s.regions))
	source := s.source()
	for i, r := range s.regions {
		regions[i] = selection.Region{ID: r.ID, OriginDown: source.lost || r.stranded()}
		for _, n := range r.serving() {
			e := n.edge()
			if !regions[i].OriginDown && r.nodes[0].failed() && !n.cordoned && !n.bypasses(s.origins) {
				e.Status = selection.Down // other edges of the region have a working origin
			}
			regions[i].Edges = append(regions[i].Edges, e)
		}
	}
	return regions
}

func (n *node) edge() selection.Edge {
	e := selection.Edge{
		ID: n.ID, URL: n.URL, Status: ranks[n.condition], Load: n.load(), Seated: n.seated, Metro: n.Metro, ASN: n.ASN,
		Sessions: n.beat.Sessions,
	}
	if n.orphan { // so are all that pull from it, whether they have noticed or not
		e.Status = ranks[n.room().condition]
	}
	if n.cordoned || n.reach.withheld {
		e.Status = selection.Cordoned
	}
	return e
}

// Open reports whether any edge takes new viewers.
func (s *offers) Open() bool {
	for _, r := range s.regions {
		for _, n := range r.serving() {
			if n.status == Up {
				return true
			}
		}
	}
	return false
}

// Edges yields the ids of the edges, and of the origins that serve viewers.
func (s *offers) Edges() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, r := range s.regions {
			for _, n := range r.serving() {
				if !yield(n.ID) {
					return
				}
			}
		}
	}
}

// Reports reports whether a node's agent reports sessions, even if the relay cannot serve.
func (s *offers) Reports(id string) bool {
	n := s.nodes[id]
	return n != nil && n.condition != Unknown && !n.lost
}

// Offer returns the list for a viewer at an unknown place.
func (s *offers) Offer(now time.Time) selection.Offer {
	regions := s.Regions()
	if s.file.Selection == Measured {
		regions = s.speeds.Reachable(now, regions)
	}
	return s.steer(selection.Regions(regions, s.file.PerRegion), nil)
}

// OfferTo returns the list for a viewer by the selection rule of the file.
func (s *offers) OfferTo(now time.Time, v selection.Viewer) selection.Offer {
	return s.OfferStream(now, v, "")
}

// OfferStream is OfferTo for a viewer of the stream with an id; "" = unknown.
func (s *offers) OfferStream(now time.Time, v selection.Viewer, stream string) selection.Offer {
	return s.OfferFor(now, v, stream, nil)
}

// OfferFor is OfferStream with prices that include the copies which the stream would need. With a nil demand they do not.
func (s *offers) OfferFor(now time.Time, v selection.Viewer, stream string, d *Demand) selection.Offer {
	return s.offerAmong(now, s.Regions(), v, stream, d)
}

// OfferAgain is OfferFor with a renewed token. The viewer stays where it is, and needs the list when its edge fails. Viewers who
// renew together get different edges, so that they do not all move to the same ones. The lists of new viewers are not affected.
func (s *offers) OfferAgain(now time.Time, v selection.Viewer, stream string, d *Demand) selection.Offer {
	regions := s.Regions()
	for _, r := range regions {
		for i, e := range r.Edges {
			r.Edges[i].Seated += s.nodes[e.ID].renewed
		}
	}
	offer := s.offerAmong(now, regions, v, stream, d)
	if !s.file.Affinity { // which wants the viewers of a stream to get the same edges
		for _, r := range offer.Relays {
			s.nodes[r.ID].renewed++
		}
	}
	return offer
}

func (s *offers) offerAmong(now time.Time, regions []selection.Region, v selection.Viewer, stream string, d *Demand) (offer selection.Offer) {
	gathers := s.file.Affinity && stream != ""
	if gathers {
		for _, r := range regions {
			for i, e := range r.Edges {
				r.Edges[i].Arriving = s.nodes[e.ID].arrivals.of(stream)
			}
		}
		selection.Gather(regions, stream)
	}
	if s.file.Selection == Measured {
		offer = s.speeds.Offer(now, v, regions, s.file.PerRegion)
	} else {
		offer = selection.Regions(regions, s.file.PerRegion)
	}
	if gathers {
		offer.Stream = stream
	}
	return s.steer(offer, d)
}

// Metro returns the metro in the file that is nearest to a place; "" if there are none.
func (s *offers) Metro(p selection.Place) string { return selection.Nearest(s.file.Metros, p) }

// Report records how long a viewer waited for the first frame from a node. token is the id of the session's token. A
// report counts once, and only if the node's agent reports that session, too. It is ignored unless the file selects by
// measurements.
func (s *offers) Report(now time.Time, v selection.Viewer, node, token string, firstFrame time.Duration) {
	if s.file.Selection == Measured && s.nodes[node] != nil {
		s.speeds.Report(now, v, node, token, firstFrame)
	}
}

// Figures returns the measurements, for Restore after a restart; none unless the file selects by them.
func (s *offers) Figures(now time.Time) []selection.Figure {
	if s.file.Selection != Measured {
		return nil
	}
	return s.speeds.Figures(now)
}

// Restore restores the measurements of edges that are still in the file.
func (s *offers) Restore(now time.Time, all []selection.Figure) {
	if s.file.Selection == Measured {
		s.speeds.Restore(now, slices.DeleteFunc(all, func(f selection.Figure) bool { return s.nodes[f.Edge] == nil }))
	}
}

// Checks returns the edges whose health check is due, and marks them as checked. Call it every few seconds. There are
// none unless the file selects by measurements.
func (s *offers) Checks(now time.Time) []selection.Check {
	if s.file.Selection != Measured {
		return nil
	}
	return s.speeds.Checks(now, s.Regions())
}

// Checked records the result of a health check.
func (s *offers) Checked(node string, ok bool) { s.speeds.Checked(node, ok) }
