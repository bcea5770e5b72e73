package services

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Alerts turns the state of services, recording, shared limits and reported conditions into alerts. A failure is reported at
// once, and its end no sooner than [fleet.Quiet] later, so a service that flaps causes two alerts a minute. It is not safe for concurrent use.
type Alerts struct {
	// Restored is when the store was restored from a backup, after which numbers continue from that time; zero = never.
	Restored time.Time

	last         map[string]fleet.Alert // by subject
	shortageSeen map[string]time.Time   // when each active shortage was last reported, by subject
}

func isFailure(a fleet.Alert) bool {
	return a.Type == fleet.ServiceDown || a.Type == fleet.RecordingMissing || a.Type == apitypes.ShortageBegan || a.OfReported() && a.Begins()
}

// Judge returns the alerts that are due. unrecorded names the live streams that nobody records; "" = there are none.
func (w *Alerts) Judge(now time.Time, all []fleet.Service, unrecorded string) (due []fleet.Alert) {
	observe := func(a fleet.Alert) {
		last := w.last[a.Subject()]
		begins := isFailure(a) && (!isFailure(last) || predatesRestore(last, w.Restored))
		ends := !isFailure(a) && isFailure(last) && now.Sub(last.At).Abs() >= fleet.Quiet
		if begins || ends {
			due = append(due, w.raise(now, a))
		}
	}
	known := make(map[string]bool, len(all))
	for _, s := range all {
		known[s.ID] = true
		a := fleet.Alert{Type: fleet.ServiceUp, Node: s.ID, Role: fleet.Role(s.Kind), Region: s.Region, Reason: s.Reason}
		if s.Status == fleet.Down {
			a.Type = fleet.ServiceDown
		}
		if s.Status != fleet.Unknown {
			observe(a)
		}
	}
	for _, a := range w.Ongoing() {
		if a.Type == fleet.ServiceDown && !known[a.Node] {
			a.Type, a.Reason = fleet.ServiceUp, "it was removed from the fleet"
			due = append(due, w.raise(now, a))
		}
	}
	if unrecorded == "" {
		observe(fleet.Alert{Type: fleet.RecordingResumed})
	} else {
		observe(fleet.Alert{Type: fleet.RecordingMissing, Streams: unrecorded, Reason: "live, but not being recorded"})
	}
	return due
}

// predatesRestore reports whether an alert comes from the backup that the store was restored from. Its end may have been sent
// since, so a failure that holds is reported again. The number tells, since times are rounded.
func predatesRestore(a fleet.Alert, restored time.Time) bool {
	return !restored.IsZero() && a.Seq < uint64(restored.Unix())
}

func (w *Alerts) raise(now time.Time, a fleet.Alert) fleet.Alert {
	a.At = now.UTC().Truncate(time.Second)
	if last, ok := w.last[a.Subject()]; ok {
		a.Seq = last.Seq + 1
	}
	if !w.Restored.IsZero() {
		a.Seq = max(a.Seq, uint64(w.Restored.Unix()))
	}
	w.keep(a)
	return a
}

func (w *Alerts) keep(a fleet.Alert) {
	if w.last == nil {
		w.last = make(map[string]fleet.Alert)
	}
	w.last[a.Subject()] = a
	if len(w.last) > 2*MaxServices { // ids have come and gone
		maps.DeleteFunc(w.last, func(_ string, old fleet.Alert) bool { return !isFailure(old) })
	}
}

func compareAlerts(a, b fleet.Alert) int {
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Key, b.Key))
}

// MarkDelivered takes alerts of any type that were sent by other instances, or before a restart.
func (w *Alerts) MarkDelivered(all []fleet.Alert) {
	for _, a := range slices.SortedFunc(slices.Values(all), compareAlerts) { // in order, since keep may forget what has ended
		ours := isFailure(a) || a.OfReported() || a.Type == fleet.ServiceUp || a.Type == fleet.RecordingResumed || a.Type == apitypes.ShortageEnded
		if ours && compareAlerts(a, w.last[a.Subject()]) > 0 {
			w.keep(a)
		}
	}
}

// Ongoing returns the failures whose end has not been reported, the latest first.
func (w *Alerts) Ongoing() (all []fleet.Alert) {
	for _, a := range w.last {
		if isFailure(a) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b fleet.Alert) int { return compareAlerts(b, a) })
	return all
}
