package planning

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

const (
	// followPeriod is how often an instance looks for a plan that another has made.
	followPeriod = 2 * time.Second
	// restFactor times the length of a round is the pause after it, so that a large fleet leaves most of a core to other work.
	restFactor = 3
	// storeTime limits how long one step may use the store.
	storeTime = 5 * time.Second
)

// Config has what a [Service] works with.
type Config struct {
	Store   *store.Store
	Watch   *store.Watch
	Tracker *tracker.Tracker
	Log     *slog.Logger
	// Warn logs a warning about a subject, unless it has just done so.
	Warn func(now time.Time, subject, cause, msg string, attrs ...any)
}

// Service makes, saves and hands out plans.
type Service struct {
	cfg       Config
	sightings chan map[string]*Sighting            // the latest that are not planned yet; holds one
	handout   atomic.Pointer[handout]              // nil = the store has not been read yet
	planned   atomic.Pointer[map[string]*Sighting] // the latest that this instance has planned; nil = none
	status    atomic.Pointer[apitypes.Trees]
	issued    atomic.Uint64
	unsaved   atomic.Bool // the last write of this instance to the store has failed

	// Only Run uses the following fields, after Load.
	planner     treeplan.Planner
	version     string // of the plan in handout; "" = there is none
	statusSaved time.Time
	restUntil   time.Time // see restFactor
}

// New returns a service that knows no plan yet.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, sightings: make(chan map[string]*Sighting, 1)}
	s.status.Store(new(apitypes.Trees))
	return s
}

// Enabled reports whether the fleet file asks for plans.
func (s *Service) Enabled() bool {
	f := s.cfg.Tracker.Fleet()
	return f != nil && f.CheapestTrees
}

// Offer hands over what the holder of the watch sees, by stream id. It replaces an earlier offer that has not been
// planned yet, and does not wait. Call it from one goroutine.
func (s *Service) Offer(all map[string]*Sighting) {
	select {
	case <-s.sightings:
	default:
	}
	s.sightings <- all
}

// Run plans for each offer, and follows the plans of other instances, until ctx ends. It needs a fleet file.
func (s *Service) Run(ctx context.Context) error {
	follow := time.NewTicker(followPeriod)
	defer follow.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case all := <-s.sightings:
			err = s.plan(ctx, time.Now(), all)
		case <-follow.C:
			err = s.follow(ctx)
		}
		if err != nil && ctx.Err() == nil && s.Enabled() {
			s.cfg.Warn(time.Now(), "trees", "", "trees not planned; relays keep the last plan", "err", err)
		}
	}
}

// follow reads the plan of another instance. Once the fleet file wants none, it deletes the plan, which would be out of
// date by the time that it is wanted again.
func (s *Service) follow(ctx context.Context) error {
	switch {
	case s.handout.Load() == nil, s.Enabled() && !s.cfg.Watch.Held():
		return s.Load(ctx)
	case s.Enabled() || s.version == "":
		return nil
	case s.cfg.Watch.Held():
		s.planner = treeplan.Planner{}
		return s.save(ctx, time.Now(), nil, apitypes.Trees{})
	}
	return s.Load(ctx)
}

// plan runs the planner once, unless it has to rest.
func (s *Service) plan(ctx context.Context, now time.Time, all map[string]*Sighting) error {
	if now.Before(s.restUntil) {
		return nil
	}
	if err := s.Load(ctx); err != nil { // another instance may have held the watch until now
		return err
	}
	survey, inForce := s.cfg.Tracker.Survey(now), s.handout.Load().plan
	if !survey.File.CheapestTrees {
		return nil
	}
	s.planned.Store(&all)
	var streams []treeplan.Stream
	for _, sighting := range all {
		if stream, skipped := sighting.stream(survey); skipped == "" {
			streams = append(streams, stream)
		}
	}
	began := time.Now()
	next := s.planner.Next(now, inForce, survey.Network(), streams)
	status, took := statusOf(survey, next, s.planner.Bill(next, streams)), time.Since(began)
	s.restUntil = time.Now().Add(restFactor * took)
	if err := s.save(ctx, now, next, status); err != nil {
		return err
	}
	if next != inForce {
		s.issued.Add(1)
		s.cfg.Log.Info("plan of trees issued", "streams", len(next.Streams), "links", len(next.Links), "dur", took.Round(time.Millisecond))
	}
	return nil
}

// Issued returns how many plans this instance has issued.
func (s *Service) Issued() uint64 { return s.issued.Load() }
