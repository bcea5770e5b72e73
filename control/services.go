package control

import (
	"cmp"
	"context"
	"errors"
	"net/http"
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
	// maxServiceBody holds the longest report of a service.
	maxServiceBody = 8 << 20
	// maxUnrecorded is how many unrecorded streams operators are shown, maxUnrecordedText the bytes of their names in an alert.
	maxUnrecorded, maxUnrecordedText = 100, 1000
	// serviceReportCall names the call with which services report.
	serviceReportCall = "service-report"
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

	unrecorded atomic.Pointer[[]string] // paths of live streams; nil = not read yet

	syncing sync.Mutex           // held during an exchange with the store; guards what follows
	synced  time.Time            // end of the last one
	listed  map[string]time.Time // which list of tokens the tracker has, by service
}

type serviceReport struct {
	ID   string `path:"id" pattern:"^[a-z0-9][a-z0-9-]{0,62}$"`
	Body apitypes.ServiceReport
}

type serviceOrders struct{ Body apitypes.ServiceOrders }

// report is answered from memory.
func (s *serviceAPI) report(_ context.Context, in *serviceReport) (*serviceOrders, error) {
	for _, address := range in.Body.URLs {
		if _, ok := apitypes.ParseServiceURL(address); !ok {
			return nil, problem(http.StatusBadRequest, "urls: want URLs without user, query or fragment")
		}
	}
	now := time.Now()
	if in.Body.Kind == apitypes.FrontService {
		s.tracker.NoteFront(now, in.Body.Region, in.Body.Shortages)
		return new(serviceOrders), nil
	}
	if err := s.registry.Report(now, in.ID, in.Body); err != nil {
		s.warn(now, "services", err.Error(), "service refused", "node", in.ID, "reason", err.Error())
		if errors.Is(err, services.ErrFull) {
			return nil, problem(http.StatusConflict, err.Error()).as(codeLimit)
		}
		return nil, problem(http.StatusConflict, err.Error()).as(codeExists)
	}
	orders := apitypes.ServiceOrders{Warning: services.RegionWarning(s.tracker.Fleet(), in.Body.Region)}
	switch in.Body.Kind {
	case apitypes.TranscodeService:
		orders.Transcode = s.transcodeRules(in.Body.RulesRev)
	case apitypes.IngestService:
		if known := s.docs.Snapshot(); known != nil {
			orders.Sending = &apitypes.SendingRules{Accounts: known.Sending}
		}
	case apitypes.ArchiveService:
		orders.Exhausted = s.limits.Exhausted()
	case apitypes.HLSService:
		orders.Exhausted = s.limits.Exhausted()
		orders.Public = s.publicRules(*cmp.Or(in.Body.RulesRev, new(uint64)))
	}
	return &serviceOrders{orders}, nil
}

// publicRules returns those for an HLS server that has a revision of them; nil = it knows better than this instance.
func (s *serviceAPI) publicRules(has uint64) *apitypes.PublicRules {
	known := s.docs.Snapshot()
	if known == nil || has > known.Revisions.Routes && !s.docs.Up() {
		return nil
	}
	rules := &apitypes.PublicRules{Rev: known.Revisions.Routes, Full: s.limits.Full()}
	if has != rules.Rev {
		rules.Streams, rules.NoHLS = known.PublicStreams(), known.StreamsWithoutHLS()
	}
	return rules
}

// transcodeRules returns those for a transcoder that has a revision of them, or none; nil = it keeps its own.
func (s *serviceAPI) transcodeRules(has *uint64) *apitypes.TranscodeRules {
	known := s.docs.Snapshot()
	if known == nil || has != nil && (*has == known.Revisions.Routes || *has > known.Revisions.Routes && !s.docs.Up()) {
		return nil
	}
	return &apitypes.TranscodeRules{Rev: known.Revisions.Routes, Streams: known.TranscodedStreams()}
}

type servicePath struct {
	ID string `path:"id" maxLength:"63"`
}

func (s *serviceAPI) forgetService(ctx context.Context, in *servicePath) (*struct{}, error) {
	err := s.forget(ctx, in.ID)
	if errors.Is(err, store.ErrNotFound) {
		err = problem(http.StatusNotFound, "the fleet has no such service")
	}
	return nil, err
}

// forget drops a service, or returns [store.ErrNotFound]. One that still runs returns with its next report.
func (s *serviceAPI) forget(ctx context.Context, id string) error {
	unaudited := store.WithRecording(ctx, &store.Recording{Saved: true})
	if err := s.sync(unaudited); err != nil { // or a report that waits would bring it back
		return err
	}
	if err := s.store.Services().Forget(ctx, id); err != nil {
		return err
	}
	_ = s.sync(unaudited) // otherwise the next round drops it
	return nil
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
		s.registry.Compare(now, known.Revisions.Scope, known.Revisions.Routes)
	}
	_, seatless := s.registry.States(now).Viewers()
	s.limits.SetSeatless(seatless)
	return s.readTokensLocked(ctx, now, saved)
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
