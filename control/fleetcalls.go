package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// fleetAPI has the handlers for the state of the fleet and its alerts.
type fleetAPI struct {
	store      *store.Store
	docs       *agentdocs.Cache
	tracker    *tracker.Tracker
	alerts     *alerting.Manager
	operators  *access.Operators
	boundaries boundaryWatcher
	services   *serviceAPI
	conditions *conditionWatcher
	copies     *copyCounter
	planning   *planning.Service
}

type fleetDocument struct{ Body fleet.Overview }

func (s fleetAPI) overview(context.Context, *nothing) (*fleetDocument, error) {
	v, ok := s.fleetOverview(time.Now())
	if !ok {
		return nil, errNoFleet
	}
	return &fleetDocument{v}, nil
}

// fleetOverview returns what operators see; false without a fleet file.
func (s fleetAPI) fleetOverview(now time.Time) (fleet.Overview, bool) {
	v, ok := s.tracker.Overview(now)
	v.KeysRefused, v.Webhook, v.Ongoing = s.operators.Refused(), s.alerts.Status(), s.alerts.Active()
	v.Access = s.boundaries.advice(now)
	v.AddServices(s.tracker.Fleet(), s.services.rows(now))
	v.CheapestTrees = s.planning.Status()
	v.Unrecorded = s.services.unrecordedStreams()
	v.AddConditions(s.conditions.parts(now))
	return v, ok
}

type statusDocument struct {
	CacheControl string `header:"Cache-Control"`
	Body         fleet.Status
}

func (s fleetAPI) status(context.Context, *nothing) (*statusDocument, error) {
	v, ok := s.tracker.Status(time.Now())
	if !ok {
		return nil, errNoFleet
	}
	return &statusDocument{"no-cache", v}, nil
}

type cordonRequest struct {
	Node string      `path:"node" maxLength:"63"`
	Body *cordonBody // the whole body is optional
}

type cordonBody struct {
	On *bool `json:"on,omitempty" doc:"false reopens the relay"`
}

func (s fleetAPI) cordon(ctx context.Context, in *cordonRequest) (*struct{}, error) {
	if !s.tracker.Has(in.Node) {
		return nil, problem(http.StatusNotFound, "the fleet has no such node")
	}
	on := in.Body == nil || in.Body.On == nil || *in.Body.On
	if err := s.store.Cordon(ctx, now(), in.Node, on); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return nil, nil
}

type healthDocument struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func (s *Server) health(context.Context, *nothing) (*healthDocument, error) {
	return &healthDocument{"text/plain; charset=utf-8", []byte("ok\n")}, nil
}

// inside serves the internal listener.
func (s *Server) inside() http.Handler {
	ready := func(ctx context.Context) error { return s.unready(ctx, time.Now()) }
	mux := httpserve.Monitoring(ready, s.metrics.registry, s.expiry())
	// This is the probe for load balancers. /ready fails at all instances at once when their store does, and viewers
	// would have nowhere to renew their tokens.
	mux.Handle("GET /ready/renewals", httpserve.Probe(func(ctx context.Context) error { return s.cannotRenew(ctx, time.Now()) }))
	return mux
}

// unready returns why this instance cannot seat new viewers; nil = it is ready.
func (s *Server) unready(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	agreed, err := s.store.Earlier(ctx, now)
	if err == nil {
		err = s.store.Write(ctx, now)
	}
	if err != nil {
		return errors.New(store.Cause(err))
	}
	if now.Sub(agreed) > minJump { // seats given by other instances would look free here
		return errClockAhead
	}
	return nil
}
