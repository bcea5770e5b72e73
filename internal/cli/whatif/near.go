package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// NearOrigins is what publishing at the origin of one's own region does to routes, and to the cost of links.
type NearOrigins struct {
	Rule
	Publishers map[string]float64 `json:"publishers"` // share of the streams, by region
	// Local is how often a stream crosses from one region to another on its way from the publisher to an edge of the publisher's
	// region, on average. Remote is the same for the edges of other regions.
	Local  Effect `json:"crossings_local"`
	Remote Effect `json:"crossings_remote"`
}

// placePublishers returns the streams, each with the region of its publisher, those of home first. Home has what shares
// leave over. Without shares, publishers are spread like the viewers.
func placePublishers(streams []Stream, f *fleet.File, shares map[string]float64, a audience) ([]Stream, error) {
	for _, id := range slices.Sorted(maps.Keys(shares)) {
		if !slices.Contains(regionsOf(f), id) {
			return nil, fmt.Errorf("the fleet has no region %q", id)
		}
	}
	if sum(slices.Collect(maps.Values(shares))) > 1+1e-9 {
		return nil, errors.New("more than all publishers are placed")
	}
	if total := a.in(f, ""); len(shares) == 0 && total > 0 {
		shares = make(map[string]float64)
		for _, id := range regionsOf(f) {
			shares[id] = a.in(f, id) / total
		}
	}
	placed, left := slices.Clone(streams), 1.0
	for _, id := range slices.Backward(union([]string{f.Home}, regionsOf(f))) {
		for i := range placed {
			if (float64(i)+0.5)/float64(len(placed)) <= left {
				placed[i].Region = id
			}
		}
		left -= shares[id]
	}
	return placed, nil
}

// nearOrigins compares the outcome with that of the same fleet whose near_origins is the opposite, which observe returns.
func (o outcome) nearOrigins(streams []Stream, observe func(*fleet.File) outcome) NearOrigins {
	n := NearOrigins{Rule: Rule{Enabled: o.file.NearOrigins}, Publishers: make(map[string]float64)}
	counts := make(map[string]float64)
	for _, s := range streams {
		counts[s.Region]++
		n.Publishers[s.Region] = round(counts[s.Region] / float64(len(streams)))
	}
	if n.Publishers[o.file.Home] == 1 {
		n.Skipped = "all publishers are at home"
		return n
	}
	opposite := *o.file
	opposite.NearOrigins = !n.Enabled
	off, on := o, observe(&opposite)
	if n.Enabled {
		off, on = on, off
	}
	n.Local, n.Remote = effect(off.local, on.local), effect(off.remote, on.remote)
	both := compare(off, on)
	n.Saving = round(both.PerDay.Before - both.PerDay.After)
	n.Partial = slices.ContainsFunc(both.Links, func(l Link) bool { return l.UnpricedMbps.Before != l.UnpricedMbps.After })
	return n
}

// crossings returns the figures [NearOrigins.Local] or Remote of a mesh.
func (m *mesh) crossings(f *fleet.File, local bool) float64 {
	var crossings, ways float64
	for _, edge := range edgesOf(f, "") {
		for i, s := range m.streams {
			way, at := m.way(edge, i), s.Region
			if way == nil || (f.RegionOf(edge) == s.Region) != local {
				continue
			}
			ways++
			for _, id := range way {
				if f.RegionOf(id) != at {
					crossings, at = crossings+1, f.RegionOf(id)
				}
			}
		}
	}
	return crossings / max(ways, 1)
}
