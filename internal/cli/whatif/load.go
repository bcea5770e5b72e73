package whatif

import (
	"fmt"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// MaxStreams is how many streams are simulated. Each stands for a share of a larger load.
const MaxStreams = 24

// Load is what is published and watched.
type Load struct {
	Streams []Stream // at least one, each with a name of its own
	Edges   map[string]EdgeLoad

	Audiences map[string]Audiences // by region
	Watched   int                  // streams with viewers; 0 = there are no Audiences
	Reported  *int                 // copies that the control API counts; nil = unknown
}

// Stream is what takes one route: a broadcast, or several.
type Stream struct {
	Name   string
	Mbps   float64
	Region string // of its publisher; set by [Ask]
}

// EdgeLoad is the traffic of an edge, in Mbit/s.
type EdgeLoad struct {
	Viewers float64   // sent to them
	Pulls   []float64 // by index in Load.Streams; up to the stream's rate
}

func (e EdgeLoad) pulls(stream int) float64 {
	if stream >= len(e.Pulls) {
		return 0
	}
	return e.Pulls[stream]
}

// streamsOf divides a rate into equal streams.
func streamsOf(mbps float64, count int) []Stream {
	all := make([]Stream, count)
	for i := range all {
		all[i] = Stream{Name: fmt.Sprintf("stream/%d", i), Mbps: mbps / float64(count)}
	}
	return all
}

// EvenLoad returns a load in which every edge has so many viewers, who are spread over streams of one rate. streams is at
// least 1.
func EvenLoad(f *fleet.File, streams int, mbps float64, viewers int) Load {
	pulled := min(streams, max(viewers, 1)) // the same at every edge; others would take publishers' shares, and carry nothing
	l := Load{Streams: streamsOf(float64(pulled)*mbps, min(pulled, MaxStreams)), Edges: make(map[string]EdgeLoad)}
	l.Audiences = make(map[string]Audiences)
	for _, r := range f.Regions {
		if all := viewers * len(r.Serving()); all > 0 {
			l.Audiences[r.ID], l.Watched = evenAudiences(all, streams, mbps), max(l.Watched, min(all, streams))
		}
		for _, e := range r.Serving() {
			pulls, _ := l.take(0, float64(min(streams, viewers))*mbps, float64(pulled)*mbps)
			l.Edges[e.ID] = EdgeLoad{float64(viewers) * mbps, pulls}
		}
	}
	return l
}

// WatchOnlyIn removes the viewers of all regions but some.
func (l *Load) WatchOnlyIn(f *fleet.File, regions []string) error {
	for _, id := range regions {
		if f.IsTransit(id) {
			return fmt.Errorf("%s is a transit region, which serves no viewers", id)
		}
		if f.OriginOf(id) == "" {
			return fmt.Errorf("the fleet has no region %q", id)
		}
	}
	maps.DeleteFunc(l.Edges, func(id string, _ EdgeLoad) bool { return !slices.Contains(regions, f.RegionOf(id)) })
	maps.DeleteFunc(l.Audiences, func(id string, _ Audiences) bool { return !slices.Contains(regions, id) })
	return nil
}

// take returns what an edge pulls of each stream to get a rate, out of the first Mbit/s of all streams. It begins at one
// stream and wraps around. next is the first stream that it does not take whole.
func (l Load) take(first int, mbps, outOf float64) (pulls []float64, next int) {
	const negligible = 1e-9 // what rounding leaves
	pulls, next = make([]float64, len(l.Streams)), first
	for i := 0; i < len(pulls) && mbps > negligible; i++ {
		at := (first + i) % len(pulls)
		size := min(l.Streams[at].Mbps, max(0, outOf-float64(at)*l.Streams[at].Mbps))
		pulls[at] = min(size, mbps)
		if mbps -= pulls[at]; pulls[at] > size-negligible {
			next = (at + 1) % len(pulls)
		}
	}
	return pulls, next
}

// Present returns the load and the trouble that the control API reports. ok is false if no edge pulls anything and
// no origin sends to viewers.
//
// The API knows the rates of links, not which streams they carry. So the edges of a region are taken to pull different
// streams as far as the traffic into their origin shows it, and a region to pull a part of what any busier one pulls.
func Present(v fleet.Overview) (l Load, t Trouble, ok bool) {
	pulled, relayed := make(map[string]float64), make(map[string]float64)
	for _, link := range slices.Concat(v.Links, v.OtherLinks) {
		if link.Up != nil && !*link.Up {
			t.Cut = append(t.Cut, [2]string{link.From, link.To})
		} else if link.Mbps != nil {
			pulled[link.From] += *link.Mbps
			relayed[link.To] += *link.Mbps
			pulled[link.To] += link.BackMbps
			relayed[link.From] += link.BackMbps
		}
	}
	toViewers := func(n fleet.NodeFull) float64 { return max(0, n.SendMbps-relayed[n.ID]) }
	distinct, most := make([]float64, len(v.Regions)), 0.0
	for i, r := range v.Regions {
		var origin, edges float64
		for _, n := range r.Nodes {
			if n.Cordoned {
				t.Cordoned = append(t.Cordoned, n.ID)
			}
			switch {
			case n.Brief().Lost():
				t.Lost, pulled[n.ID] = append(t.Lost, n.ID), 0
			case n.Role == fleet.Origin && !r.OriginServes():
				origin = pulled[n.ID]
			case n.Role == fleet.Origin: // its own viewers need no more than it sends them
				origin, pulled[n.ID] = pulled[n.ID], min(pulled[n.ID], toViewers(n))
				ok = ok || toViewers(n) > 0
				fallthrough
			default:
				edges, distinct[i] = edges+pulled[n.ID], max(distinct[i], pulled[n.ID])
			}
		}
		distinct[i] = max(distinct[i], min(origin, edges)) // an origin may pull for other regions too
		most = max(most, distinct[i])
	}
	t.Cut = slices.DeleteFunc(t.Cut, func(ends [2]string) bool { return slices.Contains(t.Lost, ends[0]) || slices.Contains(t.Lost, ends[1]) })
	l = Load{Streams: streamsOf(most, MaxStreams), Edges: make(map[string]EdgeLoad)}
	for i, r := range v.Regions {
		next := 0
		for _, n := range r.Nodes {
			if (n.Role == fleet.Edge || r.OriginServes()) && !n.Brief().Lost() {
				e := EdgeLoad{Viewers: toViewers(n)}
				e.Pulls, next = l.take(next, pulled[n.ID], distinct[i])
				l.Edges[n.ID] = e
			}
		}
	}
	return l, t, ok || most > 0
}
