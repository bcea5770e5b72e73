package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// playbackAPI has the handlers for what players measure.
type playbackAPI struct {
	tracker   *tracker.Tracker
	playback  *playback.Reports
	collector *cmcd.Collector
	limited   prometheus.Counter
}

// watchedPeriod is what a player says about the time since its last such report. APIs of earlier releases refuse the
// field, so players send it in a request of its own.
type watchedPeriod struct {
	ID        string `json:"id" maxLength:"63" doc:"id of the relay in use"`
	WatchedMs int64  `json:"watched_ms" minimum:"1" maximum:"86400000" doc:"how long frames were due"`
	Stalls    int    `json:"stalls" minimum:"0" doc:"how often they stopped"`
	StalledMs int64  `json:"stalled_ms" minimum:"0" maximum:"86400000" doc:"for how long in all"`
}

// noteMeasured adds what a viewer has measured of arriving frames to the figures, unless its player reports what it shows.
func (s playbackAPI) noteMeasured(c caller, v playback.Report) {
	from := cmcd.Sender{Scope: c.scope, Stream: store.StreamOfToken(c.tokenID), Token: c.tokenID, Subject: c.claims.Subject, Address: c.address}
	if !s.collector.Follows(from.Stream, from.Subject) {
		s.notePlayback(from, v)
	}
}

// notePlayback adds a viewer's report about a relay to the figures of its region.
func (s playbackAPI) notePlayback(from cmcd.Sender, v playback.Report) {
	if s.tracker.File() == nil {
		return
	}
	if v.Region = s.tracker.Fleet().RegionOf(v.Node); v.Region == "" {
		return
	}
	v.Scope, v.Token, v.Address = from.Scope, from.Token, from.Address
	v.Seat = from.Stream + " " + cmp.Or(from.Subject, from.Token)
	s.playback.Add(time.Now(), v, func() bool { return slices.Contains(s.tracker.Places(v.Token), v.Node) })
}

type playbackDocument struct{ Body apitypes.Playback }

func (s playbackAPI) playbackFigures(context.Context, *struct{}) (*playbackDocument, error) {
	v, ok := s.Playback()
	if !ok {
		return nil, errNoFleet
	}
	return &playbackDocument{v}, nil
}

// Playback returns what players report; false without a fleet file.
func (s playbackAPI) Playback() (v apitypes.Playback, ok bool) {
	if s.tracker.File() == nil {
		return v, false
	}
	var regions []apitypes.RegionPlayback
	for _, r := range s.tracker.Fleet().Regions {
		if !r.Transit {
			regions = append(regions, apitypes.RegionPlayback{ID: r.ID, Name: cmp.Or(r.Name, r.ID)})
		}
	}
	return s.playback.Figures(time.Now(), regions), true
}
