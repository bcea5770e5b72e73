package control

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
)

const measuredFleet = `{ "home": "east", "selection": "measured", "metros": { "nyc": { "lat": 40.7, "lon": -74 } },
  "regions": [ { "id": "east", "origin": { "id": "east-origin", "url": "https://origin.east.example.com/" }, "edges": [
    { "id": "east-edge1", "url": "https://edge1.east.example.com/", "metro": "nyc" },
    { "id": "east-edge2", "url": "https://edge2.east.example.com/", "metro": "nyc" } ] } ] }`

// TestChecksWhileFrozen: health checks that failed while this process was frozen do not count.
func TestChecksWhileFrozen(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", measuredFleet)
	s, err := New(t.Context(), cfg, discard) // the prober is not running, so nobody else checks the edges
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	offered := func() bool {
		return slices.ContainsFunc(s.board.offer(selection.Viewer{}, false).Relays, func(r selection.Relay) bool { return r.ID == "east-edge1" })
	}
	for _, node := range []string{"east-origin", "east-edge1", "east-edge2"} {
		if _, _, err := s.board.beat(time.Now(), heartbeat.Beat{Node: node, RelayOK: true}, 0); err != nil {
			t.Fatal(err)
		}
	}
	offered() // edges are checked only after they were offered
	s.board.Checks(time.Now())
	s.board.lastTick = time.Now().Add(-2 * frozenAfter)
	for range selection.MaxFailures {
		s.board.Checked("east-edge1", false)
	}
	if !offered() {
		t.Error("an edge is left out after a pause of the API")
	}
	s.board.lastTick, s.board.graceUntil = time.Now(), time.Time{}
	for range selection.MaxFailures {
		s.board.Checked("east-edge1", false)
	}
	if offered() {
		t.Error("an edge that does not answer is offered")
	}
}

// TestDelayIsNoSkew: delayed heartbeats do not look like a wrong clock.
func TestDelayIsNoSkew(t *testing.T) {
	for name, cfg := range map[string]string{"with a fleet": "east-edge1", "without": "relay"} {
		settings := settings(t)
		if name == "with a fleet" {
			settings = fleetSettings(t)
		}
		s, err := New(t.Context(), settings, discard)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		now := time.Now()
		beat := func(after, late time.Duration) time.Duration {
			t.Helper()
			now = now.Add(after)
			b := heartbeat.Beat{Node: cfg, At: now.Add(-late), RelayOK: true}
			if _, _, err := s.board.beat(now, b, 0); err != nil {
				t.Fatal(err)
			}
			return s.board.behind(now, b)
		}
		const period = 10 * time.Minute // of the fleet's beats
		beat(0, 0)
		beat(period, 0)
		for _, late := range []time.Duration{period, period / 2, time.Minute} { // delayed heartbeats arrive together
			if got := beat(0, late); got > maxSkew {
				t.Errorf("%s: a beat that is %v late makes the clock %v off", name, late, got)
			}
		}
		var got time.Duration
		for range 10 {
			got = beat(period, -time.Minute)
		}
		if got != -time.Minute {
			t.Errorf("%s: a clock that is a minute ahead is %v off", name, got)
		}
	}
}
