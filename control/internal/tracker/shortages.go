package tracker

import (
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// shortageReport holds the alerts for the shortages in the last report of a relay.
type shortageReport struct {
	alerts []fleet.Alert
	at     time.Time
}

// noteRelayLocked takes the shortages in a heartbeat.
func (t *Tracker) noteRelayLocked(now time.Time, node string, shortages []apitypes.Shortage) {
	part := fleet.Alert{Node: node, Role: fleet.RelayPart}
	if file := t.Fleet(); file != nil && len(shortages) > 0 {
		part.Region = regionOf(file, node)
	}
	t.noteShortagesLocked(now, part, shortages)
}

func regionOf(file *fleet.File, node string) string {
	for _, r := range file.Regions {
		if r.Origin.ID == node || slices.ContainsFunc(r.Edges, func(n fleet.Node) bool { return n.ID == node }) {
			return r.ID
		}
	}
	return ""
}

func (t *Tracker) noteShortagesLocked(now time.Time, part fleet.Alert, shortages []apitypes.Shortage) {
	key := string(part.Role) + " " + part.Node
	if len(shortages) == 0 {
		delete(t.shortages, key)
		return
	}
	if t.shortages == nil {
		t.shortages = make(map[string]shortageReport)
	}
	t.shortages[key] = shortageReport{services.ShortageAlerts(part, shortages), now}
}

// Shortages returns the [services.ShortageAlerts] of the relays and the front proxies, as far as they still report.
func (t *Tracker) Shortages(now time.Time) (all []fleet.Alert) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.shortages, func(_ string, r shortageReport) bool { return now.Sub(r.at) >= services.DownAfter })
	for _, key := range slices.Sorted(maps.Keys(t.shortages)) {
		all = append(all, t.shortages[key].alerts...)
	}
	return append(all, t.hosts.Shortages(now)...)
}

// JudgeShortages is [services.Alerts.JudgeShortages]. It has no effect while this instance is cut off, or has just been.
func (t *Tracker) JudgeShortages(now time.Time, reported []fleet.Alert) []fleet.Alert {
	return t.judge(now, func() []fleet.Alert { return t.services.JudgeShortages(now, reported) })
}
