package whatif

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Audiences is how the viewers of a region are divided among streams. It has at least one viewer.
type Audiences struct {
	Sizes []Size
	Mbps  float64 // of the average viewer; above 0
}

// Size is how many streams have a certain number of viewers.
type Size struct{ Viewers, Streams int }

func (a Audiences) viewers() (total float64) {
	for _, s := range a.Sizes {
		total += float64(s.Viewers) * float64(s.Streams)
	}
	return total
}

// evenAudiences divides viewers among streams.
func evenAudiences(viewers, streams int, mbps float64) Audiences {
	each, rest := viewers/streams, viewers%streams
	return Audiences{[]Size{{Viewers: each, Streams: streams - rest}, {Viewers: each + 1, Streams: rest}}, mbps}
}

// AddCopies adds the audiences that the control API reports to the [Present] load.
func (l *Load) AddCopies(f *fleet.File, copies, watched int, byRegion map[string][]Size) {
	l.Reported, l.Audiences = &copies, make(map[string]Audiences)
	for id, sizes := range byRegion {
		if a, mbps := (Audiences{Sizes: sizes}), audience(l.Edges).in(f, id); mbps > 0 && a.viewers() > 0 {
			a.Mbps = mbps / a.viewers()
			l.Audiences[id], l.Watched = a, watched
		}
	}
}

// audiencesIn returns those of a region, or of the largest if it has no viewers yet.
func (l Load) audiencesIn(region string) (largest Audiences) {
	if a, ok := l.Audiences[region]; ok {
		return a
	}
	for _, id := range slices.Sorted(maps.Keys(l.Audiences)) {
		if a := l.Audiences[id]; a.viewers() > largest.viewers() {
			largest = a
		}
	}
	return largest
}
