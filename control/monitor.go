package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
)

// openFleet reads the fleet file, if one is configured.
func (s *Server) openFleet(ctx context.Context) (err error) {
	s.tracker, err = tracker.Open(ctx, tracker.Config{FleetFile: s.cfg.FleetFile, Relays: s.cfg.Relays, Log: s.log})
	if err == nil && s.tracker.File() != nil {
		s.logWarnings(s.tracker.File().Get())
	}
	return err
}

// watchFleet advances the tracker's timers and follows the fleet file, until ctx ends.
func (s *Server) watchFleet(ctx context.Context) error {
	tick := time.NewTicker(tracker.Period)
	defer tick.Stop()
	s.alerts.take(s.tracker.Advance(time.Now()))
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-s.tracker.Changed():
			f, raised := s.tracker.Replace(time.Now())
			s.logWarnings(f)
			if err := s.useChannels(f.Channels); err != nil {
				s.log.Error("the channels for alerts in the fleet file cannot be used; keeping the last good ones", "err", err)
			}
			s.alerts.take(raised)
		case <-tick.C:
			s.alerts.take(s.tracker.Advance(time.Now()))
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

// recordStore passes the result of a poll of the store to the tracker.
func (s *Server) recordStore(now time.Time, err error) {
	s.alerts.take(s.tracker.RecordStore(now, err, s.storeCache.get().empty()))
}
