package fleet

import (
	"slices"
	"strings"
	"time"
)

// judge returns the state of the whole fleet for alerts: Down if no region takes viewers, though not all were closed by
// the operator. If only one region serves viewers, the alert about that says the same.
func (s *State) judge() (is NodeStatus, reason string) {
	regions := s.servingRegions()
	if len(regions) < 2 {
		return Unknown, ""
	}
	down, unsure := 0, false
	for _, r := range regions {
		switch h, _ := r.judge(); {
		case h == Up:
			return Up, ""
		case h == Down:
			down++
		case !r.closed():
			unsure = true
		}
	}
	if unsure || down == 0 {
		return Unknown, ""
	}
	return Down, "no region takes viewers"
}

// dueAlerts returns the alerts about the whole fleet that are due.
func (s *State) dueAlerts(now time.Time) (alerts []Alert) {
	is, reason := s.judge()
	if kind, reported := s.damper.next(is, false); kind != "" {
		s.damper.reported = reported
		kind = map[AlertType]AlertType{RegionDown: FleetDown, RegionUp: FleetUp}[kind]
		since := time.Time{}
		for _, r := range s.regions {
			since = later(since, r.turned())
		}
		if a, ok := s.damper.add(now, Alert{Type: kind, At: clock(now), Reason: reason, Since: since}); ok {
			alerts = append(alerts, a)
		}
	}
	if a, ok := s.damper.flush(now); ok {
		alerts = append(alerts, a)
	}
	return alerts
}

// Trouble is a state that the operator was alerted to and that still goes on.
type Trouble struct {
	Alert
	// Acknowledged is when an operator said to know about it; nil = not yet. There are no reminders after that.
	Acknowledged *time.Time `json:"acknowledged,omitempty"`
}

// Name is what operators call the subject: the id of a relay or region, the scope of an account, "store" or "fleet".
func (a Alert) Name() string {
	subject := a.Subject()
	return subject[strings.LastIndex(subject, " ")+1:]
}

// Ongoing returns the alerts about relays, regions and the fleet whose state goes on, the latest first. Those that an
// operator has closed to viewers are left out.
func (s *State) Ongoing() (all []Alert) {
	for subject, b := range s.dampers() {
		a, known := s.numbers[subject]
		if known && b.sent != Up && b.sent != "" && a.starts() && (a.Node == "" || !s.nodes[a.Node].cordoned) {
			all = append(all, a)
		}
	}
	slices.SortStableFunc(all, func(a, b Alert) int { return b.compare(a) })
	return all
}

// starts reports whether the alert says that something began which may go on.
func (a Alert) starts() bool {
	return slices.Contains([]AlertType{RelayDown, RelaySaturated, RegionDown, FleetDown, StoreDown}, a.Type)
}

// Ongoing returns the alert about the store, while that fails.
func (w *StoreWatch) Ongoing() (all []Alert) {
	if w.last.Type == StoreDown {
		all = append(all, w.last)
	}
	return all
}
