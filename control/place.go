package control

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/control/geo"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/probe"
	"github.com/moqmesh/moqmesh/control/selection"
)

// openGeo opens the databases that locate viewers, if configured.
func (s *Server) openGeo(ctx context.Context) (err error) {
	if s.cfg.GeoCity == "" && s.cfg.GeoASN == "" {
		return nil
	}
	if s.geo, err = geo.New(geo.Config{City: s.cfg.GeoCity, ASN: s.cfg.GeoASN, Log: s.log}); err != nil {
		return fmt.Errorf("geo: %w", err)
	}
	return s.geo.Load(ctx)
}

// locator geolocates viewers.
type locator struct {
	geo     *geo.Locator // nil = viewers are not located
	tracker *tracker.Tracker
}

// locate returns where an address is, as far as is known. The address is not stored.
func (s locator) locate(addr netip.Addr) (v selection.Viewer) {
	if s.geo == nil || !addr.IsValid() {
		return v
	}
	v.ASN = s.geo.ASN(addr)
	if at, ok := s.geo.Locate(addr); ok {
		v.Metro = s.tracker.Metro(at)
	}
	return v
}

// prober returns the health checker for edges. The fleet's selection rule decides whether it has anything to do.
func (s *Server) prober() *probe.Prober {
	p := &probe.Prober{Fleet: s.tracker, Log: s.log}
	if len(s.cfg.RelayCertSHA256) > 0 {
		p.Known = s.pins.Knows
	}
	return p
}

// maxFirstFrameMs caps reported times.
const maxFirstFrameMs = 3_600_000

// Timing is what a browser measured of one relay.
type Timing struct {
	ID           string  `json:"id" maxLength:"63" doc:"id of a relay in the descriptor"`
	RTTMs        float64 `json:"rtt_ms,omitempty" minimum:"0"`
	FirstFrameMs float64 `json:"first_frame_ms,omitempty" minimum:"0" doc:"time from the subscription to the first frame, for the relay in use"`
}

type measurement struct {
	Body struct {
		Timings []Timing       `json:"timings" maxItems:"16"`
		Period  *watchedPeriod `json:"period,omitempty" doc:"stalls since the last report of them"`
	}
}

func (s playbackAPI) measure(ctx context.Context, in *measurement) (*struct{}, error) {
	c := callerOf(ctx)
	for _, t := range in.Body.Timings {
		if t.FirstFrameMs > 0 {
			first := min(t.FirstFrameMs, maxFirstFrameMs) // a time.Duration holds at most 292 years
			took := time.Duration(first * float64(time.Millisecond))
			s.tracker.Report(c.viewer, t.ID, c.tokenID, took)
			s.noteMeasured(c, playback.Report{Node: t.ID, FirstFrame: took})
			break // a player uses one relay; reports about others would take up room
		}
	}
	if p := in.Body.Period; p != nil {
		s.noteMeasured(c, playback.Report{
			Node: p.ID, Watched: time.Duration(p.WatchedMs) * time.Millisecond, Stalls: p.Stalls, Stalled: time.Duration(p.StalledMs) * time.Millisecond,
		})
	}
	return nil, nil
}
