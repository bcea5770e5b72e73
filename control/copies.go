package control

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// copyCounter counts the copies of streams, from the sessions that agents report.
type copyCounter struct {
	tracker *tracker.Tracker
	counted pageCache[*apitypes.Copies] // counting visits every session, while heartbeats wait
}

// all returns the copies of all streams. Callers share the result.
func (c *copyCounter) all(ctx context.Context) (*apitypes.Copies, error) {
	return c.counted.get(ctx, "", func(context.Context, time.Time) (*apitypes.Copies, error) {
		viewers := c.tracker.ViewersByStream()
		return countCopies(c.tracker.Fleet(), viewers), nil
	})
}

// countCopies sums up viewers by stream and relay.
func countCopies(f *fleet.File, viewers map[string]map[string]int) *apitypes.Copies {
	v := &apitypes.Copies{Watched: len(viewers), Regions: make(map[string]apitypes.RegionCopies), Streams: []apitypes.StreamCopies{}}
	copies, sizes := make(map[string]int), make(map[string]map[int]int) // by region
	for _, id := range slices.Sorted(maps.Keys(viewers)) {
		v.Streams = append(v.Streams, apitypes.StreamCopies{Stream: id, Copies: len(viewers[id]), Viewers: viewers[id]})
		audiences := make(map[string]int)
		for relay, count := range viewers[id] {
			audiences[f.RegionOf(relay)] += count
			copies[f.RegionOf(relay)]++
		}
		for region, count := range audiences {
			if sizes[region] == nil {
				sizes[region] = make(map[int]int)
			}
			sizes[region][count]++
			v.Viewers, v.Fewest = v.Viewers+count, v.Fewest+1
		}
	}
	for region, streams := range sizes {
		r := apitypes.RegionCopies{Copies: copies[region]}
		for _, size := range slices.Sorted(maps.Keys(streams)) {
			r.Audiences = append(r.Audiences, apitypes.AudienceSize{Viewers: size, Streams: streams[size]})
		}
		v.Regions[region], v.Copies = r, v.Copies+r.Copies
	}
	return v
}

// copiesOf finds a stream in a list that is ordered by id.
func copiesOf(all []apitypes.StreamCopies, id string) apitypes.StreamCopies {
	if i := sort.Search(len(all), func(i int) bool { return all[i].Stream >= id }); i < len(all) && all[i].Stream == id {
		return all[i]
	}
	return apitypes.StreamCopies{Stream: id, Viewers: map[string]int{}}
}

type copiesQuery struct {
	Stream string `query:"stream" maxLength:"200" doc:"list only the stream with this id"`
	params.Paging
}

type copiesDocument struct{ Body apitypes.Copies }

func (c *copyCounter) list(ctx context.Context, in *copiesQuery) (*copiesDocument, error) {
	if c.tracker.Fleet() == nil {
		return nil, errNoFleet
	}
	if in.Stream != "" && !strings.HasPrefix(in.Stream, "st_") {
		return nil, problem(http.StatusBadRequest, "stream must be an id that begins with st_, not a name")
	}
	all, err := c.all(ctx)
	if err != nil {
		return nil, err
	}
	v := *all
	if in.Stream != "" {
		v.Streams = []apitypes.StreamCopies{copiesOf(v.Streams, in.Stream)}
	}
	v.Streams = v.Streams[sort.Search(len(v.Streams), func(i int) bool { return v.Streams[i].Stream > in.After }):]
	v.Streams, v.Next = params.Cut(in.Paging, v.Streams, func(s apitypes.StreamCopies) string { return s.Stream })
	return &copiesDocument{v}, nil
}
