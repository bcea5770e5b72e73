package control

import (
	"time"

	"github.com/moqmesh/moqmesh/control/internal/alerting"
)

// judgeShortages raises the alerts that are due about the limits that accounts share.
func (s *serviceAPI) judgeShortages(now time.Time) {
	reported := append(s.registry.States(now).Shortages(), s.tracker.Shortages(now)...)
	if known := s.docs.Snapshot(); known != nil && len(reported) > 0 {
		alerting.Name(reported, known.Shared, nil) // now, so that active alerts and reminders have the names too
	}
	s.raise(s.tracker.JudgeShortages(now, reported))
}
