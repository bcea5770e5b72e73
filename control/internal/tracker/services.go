package tracker

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// JudgeServices is [services.Alerts.Judge]. It has no effect while this instance is cut off, or has just been.
func (t *Tracker) JudgeServices(now time.Time, all []fleet.Service, unrecorded string) []fleet.Alert {
	return t.judge(now, func() []fleet.Alert { return t.services.Judge(now, all, unrecorded) })
}

// judge calls decide with the lock held, and adds its alerts to those that operators see.
func (t *Tracker) judge(now time.Time, decide func() []fleet.Alert) []fleet.Alert {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isolated || now.Before(t.graceUntil) {
		return nil
	}
	due := decide()
	if t.fleet != nil {
		for _, a := range due {
			t.fleet.Noted(a)
		}
	}
	return due
}

// RecallServices takes the alerts from before a restart, so that those about services are not repeated.
func (t *Tracker) RecallServices(all []fleet.Alert) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.services.MarkDelivered(all)
}
