package control

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// hostsNote names the note through which instances share the reports of hosts.
	hostsNote = "hosts"
	// hostPeriod is the interval at which an instance checks itself, and shares those reports.
	hostPeriod = 2 * time.Second
)

// conditionWatcher gathers what the parts of the fleet report about themselves, and turns that into alerts. It goes on
// without the store, whose disk may be the one that is full.
type conditionWatcher struct {
	services *serviceAPI // with the store, the tracker and the registry

	// own has the conditions that other code of this instance raises.
	own    condition.Set
	shared atomic.Pointer[time.Time] // when the reports of other instances were last read; nil = never

	untranscoded services.Untranscoded // used only by followStreams
	streams      condition.Set         // what that has found
}

// parts returns the last reports of all parts.
func (w *conditionWatcher) parts(now time.Time) []fleet.Part {
	s := w.services
	return slices.Concat(s.tracker.Parts(now), s.registry.States(now).Parts(), []fleet.Part{{Report: w.streams.Report(now)}})
}

// watchConditions runs the watcher and the check of this instance, until ctx ends.
func (s *Server) watchConditions(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	w := s.conditions
	for _, run := range []func(context.Context) error{w.judge, w.share, w.followStreams, w.saveReached, s.checkSelf} {
		g.Go(func() error { return run(ctx) })
	}
	return g.Wait()
}

// judge raises the alerts that are due, until ctx ends.
func (w *conditionWatcher) judge(ctx context.Context) error {
	s, began := w.services, time.Now()
	for range timing.Ticks(ctx, servicePeriod) {
		now := time.Now()
		complete := now.Sub(began) >= fleet.StartGrace && w.hearsOthers(now)
		due, waiting := s.tracker.JudgeConditions(now, fleet.Reported(w.parts(now)), complete)
		s.raise(due)
		if waiting > 0 {
			s.warn(now, "conditions", "", "too many conditions at once; some get no alert yet", "count", waiting)
		}
	}
	return context.Cause(ctx)
}

// hearsOthers reports whether this instance has the reports that others have taken.
func (w *conditionWatcher) hearsOthers(now time.Time) bool {
	at := w.shared.Load()
	return !w.services.store.Many() || at != nil && now.Sub(*at) < storeTime
}

// share exchanges the reports of hosts with other instances, until ctx ends.
func (w *conditionWatcher) share(ctx context.Context) error {
	s := w.services
	for range timing.Ticks(ctx, hostPeriod) {
		if !s.store.Many() || !s.docs.Up() {
			continue
		}
		if err := w.exchange(ctx); err == nil {
			w.shared.Store(new(time.Now()))
		} else if ctx.Err() == nil {
			s.warn(time.Now(), "host reports", "", "conditions not shared with other instances", "err", err)
		}
	}
	return context.Cause(ctx)
}

func (w *conditionWatcher) exchange(ctx context.Context) error {
	s := w.services
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	if s.tracker.HasHostNews() {
		_, err := s.store.ChangeNote(ctx, time.Now(), hostsNote, func(saved string) (string, error) {
			s.tracker.MergeHosts(time.Now(), saved)
			return s.tracker.EncodeHosts(time.Now())
		})
		return err
	}
	saved, err := s.store.Note(ctx, hostsNote)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	s.tracker.MergeHosts(time.Now(), saved)
	return err
}

// followStreams looks for a restore that waits for confirmation, and for live streams that no transcoder can take, until ctx ends.
func (w *conditionWatcher) followStreams(ctx context.Context) error {
	s := w.services
	for range timing.Ticks(ctx, hostPeriod) {
		if !s.docs.Up() {
			continue
		}
		w.noteUnconfirmed()
		states := s.registry.States(time.Now())
		live, err := w.liveTranscoded(ctx, states)
		if err != nil { // the poll of the store reports that
			continue
		}
		if paths := w.untranscoded.Review(time.Now(), states, live); len(paths) > 0 {
			w.streams.Raise(condition.TranscodeMissing, "", firstOf(paths))
		} else {
			w.streams.Clear(condition.TranscodeMissing, "")
		}
	}
	return context.Cause(ctx)
}

// liveTranscoded returns the paths of the live streams that should be transcoded; none while a transcoder has room for them.
func (w *conditionWatcher) liveTranscoded(ctx context.Context, states services.States) ([]string, error) {
	wanted := w.services.docs.Snapshot().TranscodedStreams()
	if len(wanted) == 0 || states.CanTranscode() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	live, err := w.services.store.OnAir().LivePaths(ctx)
	return slices.DeleteFunc(live, func(path string) bool { return wanted[path] == "" }), err
}

// saveReached records which joined relays have been reached for the first time, until ctx ends. From then on they are offered
// at once, also after a restart and by other instances.
func (w *conditionWatcher) saveReached(ctx context.Context) error {
	s := w.services
	for range timing.Ticks(ctx, hostPeriod) {
		for _, n := range s.tracker.Reached() {
			step, cancel := context.WithTimeout(ctx, storeTime)
			err := s.store.Members().MarkReached(step, now(), n.ID, n.URL)
			cancel()
			if err != nil { // the poll of the store reports that, and the next round tries again
				break
			}
		}
	}
	return context.Cause(ctx)
}

// noteFront takes the report of "moqmesh up" on a server.
func (s *serviceAPI) noteFront(now time.Time, r apitypes.ServiceReport) error {
	s.front.hear(r.Region)
	part := fleet.Part{Node: apitypes.FrontService, Role: fleet.FrontPart, Region: r.Region, Report: r.Report}
	if !s.tracker.NoteHost(now, "server "+r.Region, services.HostReport{Part: part, Shortages: r.Shortages}) {
		return errTooManyHosts
	}
	return nil
}

// noteFront takes the report of "moqmesh join" on the machine of a member.
func (s joinAPI) noteFront(m *store.Member, r condition.Report) error {
	part := fleet.Part{Node: m.ID, Role: fleet.FrontPart, Region: m.Region, Report: r}
	if !s.tracker.NoteHost(time.Now(), "member "+m.ID, services.HostReport{Part: part}) {
		return errTooManyHosts
	}
	return nil
}

var errTooManyHosts = problem(http.StatusConflict, "too many machines report conditions").as(codeLimit)

// checkSelf reports the conditions of this instance, until ctx ends. All instances report under one name, so that an alert
// outlasts a restart.
func (s *Server) checkSelf(ctx context.Context) error {
	check := selfcheck.Check{Credentials: s.certs.Credentials}
	if at, err := StoreAt(s.cfg); err == nil && !store.IsPostgres(at) {
		check.Folder, check.Holds = filepath.Dir(at), "store"
	}
	sender := "api " + rand.Text()
	for now := range timing.Ticks(ctx, hostPeriod) {
		own := &s.conditions.own
		own.Note(condition.SettingsRefused, "fleet_file", s.tracker.FileError())
		if refused := s.operators.Refused(); refused != "" {
			own.Raise(condition.SettingsRefused, "operator_key_file", refused)
		} else {
			own.Clear(condition.SettingsRefused, "operator_key_file")
		}
		part := fleet.Part{Node: string(fleet.APIPart), Role: fleet.APIPart, Report: check.Report(now).Join(own.Report(now)).Join(s.services.front.round())}
		s.tracker.NoteHost(now, sender, services.HostReport{Part: part}) // the other hosts are told if there is no room
	}
	return context.Cause(ctx)
}
