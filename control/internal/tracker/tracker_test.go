package tracker

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

const measuredFleet = `{ "home": "east", "selection": "measured", "metros": { "nyc": { "lat": 40.7, "lon": -74 } },
  "regions": [ { "id": "east", "origin": { "id": "east-origin", "url": "https://origin.east.example.com/" }, "edges": [
    { "id": "east-edge1", "url": "https://edge1.east.example.com/", "metro": "nyc" },
    { "id": "east-edge2", "url": "https://edge2.east.example.com/", "metro": "nyc" } ] } ] }`

// TestChecksWhileFrozen: health checks that failed while this process was frozen do not count.
func TestChecksWhileFrozen(t *testing.T) {
	tr := open(t, measuredFleet)
	offered := func() bool {
		return slices.ContainsFunc(tr.Offer(selection.Viewer{}, Viewing{}, false).Relays, func(r selection.Relay) bool { return r.ID == "east-edge1" })
	}
	for _, node := range []string{"east-origin", "east-edge1", "east-edge2"} {
		if _, err := tr.Beat(time.Now(), heartbeat.Beat{Node: node, RelayOK: true}, 0); err != nil {
			t.Fatal(err)
		}
	}
	offered() // edges are checked only after they were offered
	tr.Checks(time.Now())
	tr.lastTick = time.Now().Add(-2 * frozenAfter)
	for range selection.MaxFailures {
		tr.Checked("east-edge1", false)
	}
	if !offered() {
		t.Error("an edge is left out after a pause of the API")
	}
	tr.lastTick, tr.graceUntil = time.Now(), time.Time{}
	for range selection.MaxFailures {
		tr.Checked("east-edge1", false)
	}
	if offered() {
		t.Error("an edge that does not answer is offered")
	}
}

// TestDelayIsNoSkew: delayed heartbeats do not look like a wrong clock.
func TestDelayIsNoSkew(t *testing.T) {
	for name, file := range map[string]string{"with a fleet": strings.Replace(measuredFleet, "{", `{ "heartbeat_s": 600, "down_after_s": 1800,`, 1), "without": ""} {
		tr := open(t, file)
		now := time.Now()
		beat := func(after, late time.Duration) time.Duration {
			t.Helper()
			now = now.Add(after)
			b := heartbeat.Beat{Node: "east-edge1", At: now.Add(-late), RelayOK: true}
			out, err := tr.Beat(now, b, 0)
			if err != nil {
				t.Fatal(err)
			}
			return out.Behind
		}
		const period = 10 * time.Minute // of the fleet's beats
		beat(0, 0)
		beat(period, 0)
		for _, late := range []time.Duration{period, period / 2, time.Minute} { // delayed heartbeats arrive together
			if got := beat(0, late); got > time.Second {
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

// TestCutOffForAMoment: after some seconds without a network, an instance gives relays time to report before it
// considers them lost.
func TestCutOffForAMoment(t *testing.T) {
	const tick = Period
	for name, tt := range map[string]struct {
		back time.Duration // when that happens, after the last heartbeat
		beat bool          // it learns this from an agent, not from the webhook
		lost time.Duration // when alerts about the others are raised
	}{
		"one agent is back":         {6*time.Second + tick, true, 6*time.Second + tick + fleet.Forgiven},
		"one is, and others late":   {5 * time.Second, true, 5*time.Second + fleet.Forgiven},
		"the webhook is reached":    {6*time.Second + tick, false, 6*time.Second + tick + fleet.Forgiven},
		"it was never out of reach": {3*time.Second + tick, false, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			tr := open(t, measuredFleet)
			var after time.Duration
			var alerted []time.Duration
			count := func(all []fleet.Alert) {
				for range all {
					alerted = append(alerted, after)
				}
			}
			began := time.Now()
			beat := func(nodes ...string) {
				for _, node := range nodes {
					out, err := tr.Beat(began.Add(after), heartbeat.Beat{Node: node, RelayOK: true}, 0)
					if err != nil {
						t.Fatal(err)
					}
					count(out.Alerts)
				}
			}
			beat("east-origin", "east-edge1", "east-edge2")
			for ; after < 30*time.Second; after += tick {
				if tt.beat && after >= tt.back {
					beat("east-origin")
				}
				switch after { // as noticeIsolation does
				case 3 * time.Second:
					tr.Isolate(began.Add(after), true)
				case tt.back:
					tr.Isolate(began.Add(after), false)
				}
				count(tr.Advance(began.Add(after)))
			}
			if len(alerted) == 0 || slices.ContainsFunc(alerted, func(at time.Duration) bool { return at != tt.lost }) {
				t.Errorf("alerts after %v, want them after %v", alerted, tt.lost)
			}
		})
	}
}

// open returns a tracker of a fleet file; "" = there is none.
func open(t *testing.T, content string) *Tracker {
	t.Helper()
	cfg := Config{Relays: []string{"https://relay.example"}, Log: slog.New(slog.DiscardHandler)}
	if content != "" {
		cfg.FleetFile = filepath.Join(t.TempDir(), "fleet.json")
		if err := os.WriteFile(cfg.FleetFile, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	tr, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}
