package services

import (
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// MaxConditions bounds the active alerts about reported conditions in a fleet.
const MaxConditions = 256

// Parts returns the last report of each service on its own health. That of a silent one stands, since nothing says that it is over.
func (all States) Parts() (parts []fleet.Part) {
	for _, s := range all {
		parts = append(parts, fleet.Part{Node: s.ID, Role: fleet.Role(s.Kind), Region: s.Region, Report: s.Report})
	}
	return parts
}

// JudgeConditions takes what is reported now, the worst first, and returns the alerts that are due. Unless complete, some
// reports may be missing, and no alert ends. A condition beyond [MaxConditions] waits, unless it is critical and fewer
// than twice as many are active; waiting counts those.
func (w *Alerts) JudgeConditions(now time.Time, reported []fleet.Raised, complete bool) (due []fleet.Alert, waiting int) {
	current := make(map[string]bool, len(reported))
	for _, c := range reported {
		current[c.Alert().Subject()] = true
	}
	active := 0
	for _, a := range w.Ongoing() {
		switch {
		case !a.OfReported():
		case complete && !current[a.Subject()] && now.Sub(a.At).Abs() >= fleet.Quiet:
			a.Type, a.Reason, a.Count = fleet.AlertType(a.Kind().End()), successor(a, reported), 0
			due = append(due, w.raise(now, a))
		default:
			active++
		}
	}
	for _, c := range reported {
		limit := MaxConditions
		if c.Severity == fleet.Critical {
			limit *= 2
		}
		switch a := c.Alert(); {
		case isFailure(w.last[a.Subject()]):
			if predatesRestore(w.last[a.Subject()], w.Restored) {
				due = append(due, w.raise(now, a))
			}
		case active >= limit:
			waiting++
		default:
			active++
			due = append(due, w.raise(now, a))
		}
	}
	return due, waiting
}

// successor returns the reason for the end of an alert whose disk or certificate has another condition now, so that nobody takes
// the end for good news; "" = it has none.
func successor(a fleet.Alert, reported []fleet.Raised) string {
	group, _, _ := strings.Cut(string(a.Type), ".")
	for _, c := range reported {
		samePart := c.Node == a.Node && c.Role == a.Role && c.Region == a.Region
		if samePart && c.Key == a.Key && strings.HasPrefix(string(c.Code), group+".") {
			return "now " + c.Summary
		}
	}
	return ""
}
