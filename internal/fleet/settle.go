package fleet

import (
	"slices"
	"time"
)

// stalled is how late a call to Advance must be for the caller to count as having been suspended, so that it could not
// receive heartbeats either.
const stalled = time.Second

// judgeAllEvery is how often heartbeats have all nodes judged, which also takes the samples of their history.
const judgeAllEvery = 100 * time.Millisecond

// Forgiven is how long agents may take to report again after the API was suspended: they retry less often the longer it
// does not answer.
const Forgiven = 15 * time.Second

// Advance handles everything that is due. Call it at the time returned by Next. If the call is much later, the caller
// was suspended, and missing heartbeats are not held against the nodes; see [State.Slept].
func (s *State) Advance(now time.Time) []Alert {
	s.wake(now)
	return s.settle(now)
}

// Next returns when Advance has work; zero = not until another event. It changes with every other call.
func (s *State) Next() time.Time {
	next := s.pending
	sooner := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	sooner(s.damper.due())
	for _, r := range s.regions {
		sooner(r.damper.due())
		for _, n := range r.nodes {
			if !n.silent() {
				sooner(n.deadline)
			}
			if n.condition == Unknown {
				sooner(n.starting)
			}
			sooner(n.damper.due())
			sooner(n.price.due(n.lost))
		}
	}
	for _, c := range s.absent {
		sooner(s.due(c))
	}
	return next
}

// wake detects that the caller was suspended. It reports whether anything is due.
func (s *State) wake(now time.Time) bool {
	due := s.Next()
	if !due.IsZero() && now.Sub(due) > stalled {
		s.Slept(now)
	}
	return !due.IsZero() && !now.Before(due)
}

// Slept says that the caller was suspended until now and could neither receive nor answer heartbeats. Nodes get
// Forgiven to report again, once until their next heartbeat.
func (s *State) Slept(now time.Time) {
	again := now.Add(max(s.file.DownAfter, Forgiven))
	if !now.Before(s.grace) {
		s.grace = again
	}
	for _, n := range s.nodes {
		if n.silent() || n.graceGiven {
			continue
		}
		n.deadline, n.graceGiven = later(n.deadline, again), true
		if !n.starting.IsZero() {
			n.starting = later(n.starting, again)
		}
		n.scopeSync.since = now
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// settle judges everything anew and returns the alerts, in the order of the file.
func (s *State) settle(now time.Time) []Alert { return s.settleAfter(now, nil) }

// settleAfter is settle after a heartbeat of one node, while nothing is due. Only that node and those that are lost can
// have changed then, so a heartbeat need not pay for judging a large fleet. With nil it judges all.
func (s *State) settleAfter(now time.Time, heard *node) (alerts []Alert) {
	if s.pending = (time.Time{}); heard == nil {
		s.judged = now
	}
	for _, r := range s.regions {
		for _, n := range r.nodes {
			if heard != nil && n != heard && !n.lost {
				continue
			}
			was := n.verdict
			n.verdict = s.withhold(n, n.judge(now))
			if n.condition != was.condition || n.lost != was.lost {
				n.turned = n.cause()
			}
			n.show(now)
			s.note(now, n, n.status, n.shown().why)
			n.history.take(now, n)
			n.price.settle(now, n.lost)
			if n.lost && len(n.published) > 0 && !s.hasPullers(n) {
				s.lose(now, n)
			}
			if !n.cordoned {
				alerts = append(alerts, n.dueAlerts(now)...)
			}
		}
	}
	for _, r := range s.regions {
		alerts = append(alerts, r.dueAlerts(now)...)
	}
	alerts = append(alerts, s.dueAlerts(now)...)
	alerts = append(alerts, s.gone(now)...)
	for i := range alerts {
		s.keep(&alerts[i])
	}
	return alerts
}

// dueAlerts returns the alerts about the node that are due.
func (n *node) dueAlerts(now time.Time) (alerts []Alert) {
	for {
		kind, reported := n.damper.next(n.known(), true)
		if kind == "" {
			break
		}
		n.damper.reported = reported
		if a, ok := n.damper.add(now, n.alert(now, kind)); ok {
			alerts = append(alerts, a)
		}
	}
	if a, ok := n.damper.flush(now); ok {
		alerts = append(alerts, a)
	}
	return alerts
}

func (n *node) alert(now time.Time, kind AlertType) Alert {
	a := Alert{Type: kind, At: clock(now), Node: n.ID, Region: n.region.ID, Role: n.role, URL: n.URL, Since: n.turned}
	if kind == RelayDown {
		a.LastHeartbeat = age(now, n.heard)
	}
	if kind == RelayDown || kind == RelaySaturated {
		a.Reason = n.reason()
	}
	return a
}

func (r *region) dueAlerts(now time.Time) (alerts []Alert) {
	is, reason := r.judge()
	if kind, reported := r.damper.next(is, false); kind != "" {
		r.damper.reported = reported
		if a, ok := r.damper.add(now, Alert{Type: kind, At: clock(now), Region: r.ID, Reason: reason, Since: r.turned()}); ok {
			alerts = append(alerts, a)
		}
	}
	if a, ok := r.damper.flush(now); ok {
		alerts = append(alerts, a)
	}
	return alerts
}

// keep numbers an alert and adds it to the front of the list.
func (s *State) keep(a *Alert) {
	s.numbers.next(a, s.restored)
	s.alerts = shorten(slices.Insert(s.alerts, 0, *a))
}

// shorten limits a list of alerts, newest first. Those about accounts are dropped first, or a relay lost with many
// publishers would push out its own alert.
func shorten(all []Alert) []Alert {
	for i := len(all) - 1; i >= 0 && len(all) > MaxAlerts; i-- {
		if all[i].Scope != "" {
			all = slices.Delete(all, i, i+1)
		}
	}
	return all[:min(len(all), MaxAlerts)]
}

// clock returns a time as documents show it.
func clock(t time.Time) time.Time { return t.UTC().Truncate(time.Second) }

// age returns the age in whole seconds; nil = never.
func age(now, then time.Time) *int {
	if then.IsZero() {
		return nil
	}
	s := int(now.Sub(then) / time.Second)
	return &s
}
