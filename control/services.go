package control

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// servicePeriod is the interval at which the reports of services are shared and judged.
	servicePeriod = time.Second
	// maxUnrecorded is how many unrecorded streams operators are shown, maxUnrecordedText the bytes of their names in an alert.
	maxUnrecorded, maxUnrecordedText = 100, 1000
)

// serviceAPI has the handlers for ingests, archives, HLS servers and transcoders, and follows their state.
type serviceAPI struct {
	store    *store.Store
	docs     *agentdocs.Cache
	tracker  *tracker.Tracker
	registry *services.Registry
	limits   *limits.Limiter
	raise    func([]fleet.Alert)
	warn     warnFunc

	front      frontSilence
	unrecorded atomic.Pointer[[]string] // paths of live streams; nil = not read yet

	syncing sync.Mutex           // held during an exchange with the store; guards what follows
	synced  time.Time            // end of the last one
	listed  map[string]time.Time // which list of tokens the tracker has, by service
}

// run follows the services until ctx ends.
func (s *serviceAPI) run(ctx context.Context) error {
	for range timing.Ticks(ctx, servicePeriod) {
		s.round(ctx)
	}
	return context.Cause(ctx)
}

func (s *serviceAPI) round(ctx context.Context) {
	if !s.docs.Up() {
		return
	}
	step, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if err := s.judge(step); err != nil && ctx.Err() == nil {
		s.warn(time.Now(), "service reports", "", "state of services not updated", "err", err)
	}
}

// judge raises the alerts that are due. There are none without the store, since other instances may be getting the reports.
func (s *serviceAPI) judge(ctx context.Context) error {
	unrecorded, err := s.store.OnAir().Unrecorded(ctx, maxUnrecorded)
	if err == nil {
		err = s.sync(ctx)
	}
	if err != nil {
		return err
	}
	now := time.Now()
	s.raise(s.tracker.JudgeServices(now, s.rows(now), wire.CutText(firstOf(unrecorded), maxUnrecordedText)))
	s.judgeShortages(now)
	s.unrecorded.Store(&unrecorded)
	return nil
}

func (s *serviceAPI) rows(now time.Time) []fleet.Service {
	return s.registry.States(now).Rows(now, s.tracker.Fleet())
}

func (s *serviceAPI) unrecordedStreams() []string { return *cmp.Or(s.unrecorded.Load(), new([]string)) }

// sync saves the reports that this instance has taken, and reads those of the others.
func (s *serviceAPI) sync(ctx context.Context) error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if err := s.store.Services().Save(ctx, s.registry.News()); err != nil {
		return err
	}
	saved, err := s.store.Services().All(ctx)
	if err != nil {
		return err
	}
	now := time.Now()
	if now.Sub(s.synced) > services.DownAfter/2 { // the store was down, or this process frozen
		s.registry.Excuse(s.synced, now)
	}
	s.synced = now
	s.registry.Merge(now, saved)
	if known := s.docs.Snapshot(); known != nil {
		s.registry.RecallDown(now, s.tracker.Ongoing(), known.Restored)
		s.compareRules(now, known)
	}
	_, seatless := s.registry.States(now).Viewers()
	s.limits.SetSeatless(seatless)
	return s.readTokensLocked(ctx, now, saved)
}

// compareRules notes which services are behind the store. None is behind an empty or unconfirmed one, since they are told to keep what they have.
func (s *serviceAPI) compareRules(now time.Time, known *agentdocs.Snapshot) {
	if known.Empty() || known.Unconfirmed {
		s.registry.ForgetLag()
		return
	}
	s.registry.Compare(now, known.Revisions.Scope, known.Revisions.Routes)
}

// readTokensLocked tells the tracker which tokens are in use at HLS servers, so that their viewers keep their seats.
func (s *serviceAPI) readTokensLocked(ctx context.Context, now time.Time, saved []services.Record) error {
	listed := make(map[string]time.Time)
	for _, r := range saved {
		if r.Kind != apitypes.HLSService {
			continue
		}
		if listed[r.ID] = r.Listed; !r.Listed.Equal(s.listed[r.ID]) {
			tokens, err := s.store.Services().Tokens(ctx, r.ID)
			if err != nil {
				return err
			}
			s.tracker.ListReaders(now, r.ID, tokens)
		}
	}
	for id := range s.listed {
		if _, stays := listed[id]; !stays {
			s.tracker.ForgetReaders(now, id)
		}
	}
	s.listed = listed
	return nil
}
