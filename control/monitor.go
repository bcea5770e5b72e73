package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// openFleet reads the fleet file, if one is configured.
func (s *Server) openFleet(ctx context.Context) (err error) {
	s.tracker, err = tracker.Open(ctx, tracker.Config{FleetFile: s.cfg.FleetFile, Relays: s.cfg.Relays, Log: s.log})
	if err == nil && s.tracker.File() != nil {
		s.logWarnings(s.tracker.File().Get())
	}
	return err
}

// channelRetryPeriod is how often the files of an unusable channel for alerts are read again.
const channelRetryPeriod = 5 * time.Second

// watchFleet advances the tracker's timers and follows the fleet file, until ctx ends.
func (s *Server) watchFleet(ctx context.Context) error {
	tick := time.NewTicker(tracker.Period)
	defer tick.Stop()
	retry := time.NewTicker(channelRetryPeriod)
	defer retry.Stop()
	s.raise(s.tracker.Advance(time.Now()))
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-s.tracker.Changed():
			f, raised := s.tracker.Replace(time.Now())
			s.logWarnings(f)
			_ = s.alerts.UseChannels() // it logs what cannot be used
			s.raise(raised)
		case <-retry.C:
			s.alerts.RetryChannels()
		case <-tick.C:
			s.raise(s.tracker.Advance(time.Now()))
		}
	}
}

// logWarnings logs what in a fleet file has no effect.
func (s *Server) logWarnings(f *fleet.File) {
	for _, w := range f.Warnings.In(s.cfg.FleetFile) {
		s.log.Warn("the fleet file may contain a mistake", "reason", w.String())
	}
	if f.Selection == fleet.Measured && s.cfg.GeoCity == "" {
		s.log.Warn("offering relays by region, not by measurements: viewers cannot be located", "reason", "geo_city_mmdb is not set")
	}
}

// onceSending delays a task until there is a channel for alerts.
func (s *Server) onceSending(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-s.alerts.Ready():
			return run(ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// noticeIsolation tells a network failure of this instance from a loss of relays. An instance that hears from no agent
// and reaches neither PostgreSQL nor the operator's webhook is cut off: it stops judging relays, or it would raise
// alerts for all of them.
func (s *Server) noticeIsolation(ctx context.Context) error {
	reported, reached := false, false // reached: since the last sign of an agent or the store
	for range timing.Ticks(ctx, tracker.Period) {
		read := s.docs.LastRead()
		if !s.store.Many() { // a local file is readable without a network
			read = time.Time{}
		}
		alone := s.tracker.CutOff(time.Now(), read)
		reached = reached && alone
		s.tracker.Isolate(time.Now(), alone && !reached)
		if alone && !reached {
			reached = s.alerts.Reachable(ctx)
		}
		if isolated := alone && !reached; isolated != reported && ctx.Err() == nil {
			reported = isolated
			if isolated {
				s.log.Warn("cut off: no agent reports and the alert webhook is unreachable; the state of relays is frozen until that changes. Check this machine's network")
			} else {
				s.log.Info("no longer cut off")
			}
		}
	}
	return context.Cause(ctx)
}
