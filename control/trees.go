package control

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var errNoTrees = problem(http.StatusNotFound, "the fleet file has no cheapest_trees").as(codeNotConfigured)

type treeQuery struct {
	Stream string `query:"stream" required:"true" maxLength:"200" doc:"id of the stream"`
}

type treeDocument struct{ Body apitypes.StreamTree }

func (s fleetAPI) tree(_ context.Context, in *treeQuery) (*treeDocument, error) {
	v, err := s.treeOf(in.Stream)
	return &treeDocument{v}, err
}

// treeOf returns the planned tree of the stream with an id.
func (s fleetAPI) treeOf(id string) (v apitypes.StreamTree, err error) {
	if !s.planning.Enabled() {
		return v, errNoTrees
	}
	var routes []store.Route
	if t := s.docs.Snapshot(); t != nil {
		routes = t.Routes()
	}
	i := slices.IndexFunc(routes, func(r store.Route) bool { return r.Stream == id })
	if i < 0 {
		return v, problem(http.StatusNotFound, "no stream has this id; ids begin with st_")
	}
	return s.planning.TreeOf(time.Now(), routes[i]), nil
}

// loadPlan reads the plan from before a restart, so that the first lists of peers have it. If the store is down, the
// planning service goes on trying.
func (s *Server) loadPlan(ctx context.Context) {
	if s.tracker.File() == nil || !s.docs.Up() {
		return
	}
	if err := s.planning.Load(ctx); err != nil {
		s.log.Warn("trees not planned; relays keep the last plan", "err", err)
	}
}
