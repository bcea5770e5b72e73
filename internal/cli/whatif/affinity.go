package whatif

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/moqmesh/moqmesh/control/selection"
)

const (
	// edgeViewers is how many viewers fill an edge, unless that would leave a region more than half full.
	edgeViewers = 1000
	// sampledStreams is how many streams stand for all those with the same number of viewers.
	sampledStreams = 200
	// partiesPerEdge: a large audience arrives in this many parts for each edge, enough to reach them all.
	partiesPerEdge = 8
	// maxRankings bounds the parties of a region times its edges, and so the time to a few seconds.
	maxRankings = 1e7
)

// Affinity is what gathering the viewers of a stream saves on the links to edges.
type Affinity struct {
	Rule
	Reported  *int   `json:"reported_copies,omitempty"` // by the control API, before the change
	Copies    Effect `json:"copies"`                    // edges with a viewer, summed over all streams
	PerStream Effect `json:"copies_per_stream"`
	Mbps      Effect `json:"mbps"`
}

func (o outcome) affinity(l Load) Affinity {
	a := Affinity{Rule: Rule{Enabled: o.file.Affinity}, Reported: l.Reported}
	if l.Watched == 0 {
		a.Skipped = "no viewers are known by stream"
		return a
	}
	for _, r := range o.file.Regions {
		edges, audiences := o.open(r.ID), l.audiencesIn(r.ID)
		if len(edges) == 0 || o.viewers[r.ID] == 0 {
			continue
		}
		viewers := o.viewers[r.ID] / audiences.Mbps
		parties := audiences.parties(viewers, len(edges))
		if len(parties)*len(edges) > maxRankings {
			return Affinity{Rule: Rule{Enabled: a.Enabled, Skipped: r.ID + " has too many edges and streams"}, Reported: l.Reported}
		}
		capacity := max(edgeViewers, 2*viewers/float64(len(edges)))
		off, on := seat(parties, edges, capacity, false), seat(parties, edges, capacity, true)
		for i, id := range edges {
			a.Copies = effect(a.Copies.Off+off[i], a.Copies.On+on[i])
			if way := o.ways[id]; len(way) > 1 && id != r.Origin.ID { // an origin pulls the streams of its edges anyway
				a.Mbps = effect(a.Mbps.Off+off[i]*audiences.Mbps, a.Mbps.On+on[i]*audiences.Mbps)
				saved := perDay((off[i]-on[i])*audiences.Mbps, o.file.LinkPrice(way[len(way)-2], id))
				a.Saving, a.Partial = round(a.Saving+saved.Amount), a.Partial || saved.UnpricedMbps != 0
			}
		}
	}
	a.PerStream = effect(a.Copies.Off/float64(l.Watched), a.Copies.On/float64(l.Watched))
	return a
}

// party is viewers of a stream who arrive together.
type party struct {
	stream  string
	viewers float64
	weight  float64 // how many streams this one stands for
}

// parties returns the viewers of a sample of the streams, shuffled. Audiences grow or shrink alike to make up total.
func (a Audiences) parties(total float64, edges int) (all []party) {
	scale := total / a.viewers()
	for class, size := range a.Sizes {
		sampled, each := min(size.Streams, sampledStreams), float64(size.Viewers)*scale
		for i := 0; i < sampled && len(all)*edges <= maxRankings; i++ {
			viewers := math.Round(float64(i+1)*each) - math.Round(float64(i)*each)
			count, name := min(viewers, float64(partiesPerEdge*edges)), fmt.Sprint(class, "/", i)
			for range int(count) {
				all = append(all, party{name, viewers / count, float64(size.Streams) / float64(sampled)})
			}
		}
	}
	rand.New(rand.NewPCG(0, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// seat sends each party to the first edge that the control API would offer, and returns the copies at each edge.
func seat(parties []party, edges []string, capacity float64, affinity bool) []float64 {
	regions, index := make([]selection.Region, 1), make(map[string]int)
	for i, id := range edges {
		regions[0].Edges, index[id] = append(regions[0].Edges, selection.Edge{ID: id}), i
	}
	copies, has := make([]float64, len(edges)), make(map[[2]string]bool)
	for _, p := range parties {
		if affinity {
			selection.Gather(regions, p.stream)
		}
		id := selection.Regions(regions, 1).Relays[0].ID
		regions[0].Edges[index[id]].Load += p.viewers / capacity
		if key := [2]string{id, p.stream}; !has[key] {
			has[key] = true
			copies[index[id]] += p.weight
		}
	}
	return copies
}
