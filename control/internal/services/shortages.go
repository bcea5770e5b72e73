package services

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// maxShortages bounds the active alerts about shortages in a fleet. Each part can have [apitypes.MaxShortages] of them.
const maxShortages = 256

// ShortageAlerts returns the alerts that begin the shortages of a part. part has its Node, Role and Region.
func ShortageAlerts(part fleet.Alert, shortages []apitypes.Shortage) (all []fleet.Alert) {
	for _, s := range shortages {
		a := part
		a.Type, a.Scope = apitypes.ShortageBegan, s.Scope
		a.Resource = cmp.Or(text.Printable(s.Resource), "capacity")
		a.Reason = "it has run out of " + a.Resource
		all = append(all, a)
	}
	return all
}

// Shortages returns the [ShortageAlerts] of the services that report.
func (all States) Shortages() (alerts []fleet.Alert) {
	for _, s := range all {
		if !s.Silent {
			part := fleet.Alert{Node: s.ID, Role: fleet.Role(s.Kind), Region: s.Region}
			alerts = append(alerts, ShortageAlerts(part, s.Shortages)...)
		}
	}
	return alerts
}

// JudgeShortages takes the [ShortageAlerts] of all parts, and returns the alerts that are due. A shortage is reported at once.
// It ends when no report has had it for [fleet.Quiet], so one that comes and goes stays a single alert.
func (w *Alerts) JudgeShortages(now time.Time, reported []fleet.Alert) (due []fleet.Alert) {
	seen := make(map[string]time.Time)
	perPart := make(map[string]int)
	current := make(map[string]bool, len(reported))
	for _, a := range reported {
		current[a.Subject()] = true
	}
	for _, subject := range slices.Sorted(maps.Keys(w.last)) {
		a := w.last[subject]
		if a.Type != apitypes.ShortageBegan {
			continue
		}
		last, known := w.shortageSeen[subject]
		if !known || current[subject] { // an alert from before a restart gets the full time
			last = now
		}
		if now.Sub(last).Abs() >= fleet.Quiet {
			a.Type, a.Reason = apitypes.ShortageEnded, "it has enough "+a.Resource+" again"
			due = append(due, w.raise(now, a))
			continue
		}
		seen[subject] = last
		perPart[partOf(a)]++
	}
	for _, a := range reported {
		_, active := seen[a.Subject()]
		if active && predatesRestore(w.last[a.Subject()], w.Restored) {
			due = append(due, w.raise(now, a))
		}
		if active || len(seen) >= maxShortages || perPart[partOf(a)] >= apitypes.MaxShortages {
			continue
		}
		seen[a.Subject()] = now
		perPart[partOf(a)]++
		due = append(due, w.raise(now, a))
	}
	w.shortageSeen = seen
	return due
}

// partOf tells a relay and a service with the same id apart.
func partOf(a fleet.Alert) string { return string(a.Role) + " " + a.Node }
