package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/store"
)

// fleetAPI has the handlers for the state of the fleet, its alerts and the audit trail.
type fleetAPI struct{ *backend }

type fleetDocument struct{ Body fleet.Overview }

func (s fleetAPI) overview(context.Context, *nothing) (*fleetDocument, error) {
	v, ok := s.fleetOverview(time.Now())
	if !ok {
		return nil, errNoFleet
	}
	return &fleetDocument{v}, nil
}

// fleetOverview returns what operators see; false without a fleet file.
func (s *backend) fleetOverview(now time.Time) (fleet.Overview, bool) {
	v, ok := s.tracker.Overview(now)
	v.KeysRefused, v.Webhook, v.Ongoing = s.operators.Refused(), s.alerts.Status(), s.alerts.Active()
	v.Access = boundaryWatcher{s}.advice(now)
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
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.metrics.handler())
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("ok\n")) })
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, r *http.Request) {
		if err := s.unready(r.Context(), time.Now()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Write([]byte("ok\n"))
	})
	return mux
}

// unready returns why a load balancer should send no viewers to this instance; nil = it is ready.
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
		return errors.New("the clock of this machine is ahead of the database's")
	}
	return nil
}
