package fleet

import (
	"maps"
	"slices"
	"time"
)

// absence is a scope that lost its last publisher.
type absence struct {
	left   time.Time // zero = somebody publishes again, or the loss was reported
	last   time.Time // likewise, by the agent's clock
	node   *node     // the node where it last published
	why    string    // "" = it left; otherwise what happened to the node
	damper damper

	gone     time.Time // when the loss was due for reporting; zero = it was not, or the scope is back
	returned *node     // where it publishes again, if that is to be reported; nil = not
	came     time.Time // since when, by the agent's clock
}

// BackWithin is how long after its loss the return of a publisher is reported. Anything later is a new broadcast.
const BackWithin = time.Hour

// due returns when an alert about a scope is due; zero = never.
func (s *publishers) due(a *absence) time.Time {
	if !a.left.IsZero() {
		return later(a.left.Add(s.file.DownAfter), s.grace)
	}
	return a.damper.due()
}

// publish records who publishes at a node.
func (s *publishers) publish(now time.Time, n *node, is map[string]int) {
	was := n.published
	n.published = make(map[string]int, len(is))
	for name, count := range is {
		if count == 0 {
			continue
		}
		n.published[name] = count
		s.scopes[name] += count
		if a := s.absent[name]; a != nil {
			a.left = time.Time{}
			if a.awaited(now) && a.returned == nil {
				a.returned, a.came = n, n.cause()
			}
		}
	}
	for name, count := range was {
		if s.leave(name, count) {
			s.miss(now, n, name, "")
		}
	}
}

// awaited reports whether the loss of the publisher was reported, so that its return has to be, too.
func (a *absence) awaited(now time.Time) bool {
	return !a.gone.IsZero() && now.Sub(a.gone) < BackWithin
}

// recallScope restores the state from an alert sent before a restart.
func (s *publishers) recallScope(a Alert) {
	delete(s.absent, a.Scope)
	if a.Type == PublisherGone {
		s.absent[a.Scope] = &absence{gone: a.At, damper: damper{last: a.At, down: a.At}}
	}
}

// miss starts the wait for a scope's next publisher.
func (s *publishers) miss(now time.Time, n *node, name, why string) {
	a := s.absent[name]
	if a == nil {
		a = &absence{}
		s.absent[name] = a
	}
	a.left, a.last, a.node, a.why, a.returned = now, n.cause(), n, why, nil
}

// leave removes publishing sessions from a scope and reports whether none is left.
func (s *publishers) leave(name string, count int) bool {
	s.scopes[name] -= count
	if s.scopes[name] > 0 {
		return false
	}
	delete(s.scopes, name)
	return true
}

// lose starts the wait for the publishers of a lost node, who may come back there or elsewhere.
func (s *publishers) lose(now time.Time, n *node) {
	for name, count := range n.published {
		if s.leave(name, count) {
			s.miss(now, n, name, s.lossReason(n))
		}
	}
	n.published = nil
}

// pullers returns how many relays pull from a node and report their links, and how many of these have the link.
func (s *publishers) pullers(of *node) (all, linked int) {
	for _, n := range s.nodes {
		if n != of && s.upstream(n) == of && n.beat.RelayOK && !n.lost && n.condition != Unknown && n.beat.RelayLinks != nil {
			all++
			if s.linked(n, of) {
				linked++
			}
		}
	}
	return all, linked
}

// hasPullers reports whether the relay of a silent agent is up because others pull from it. Its publishers are then
// still there.
func (s *publishers) hasPullers(n *node) bool {
	if !n.silent() {
		return false
	}
	_, linked := s.pullers(n)
	return linked > 0
}

// lossReason returns what happened to the publishers of a lost relay. A silent agent alone proves nothing about them.
func (s *publishers) lossReason(n *node) string {
	if all, _ := s.pullers(n); n.silent() && all == 0 {
		return n.reason() + "; it may still be on air"
	}
	return "relay down: " + n.reason()
}

// forget drops the publishers of a node that left the file, since nobody reports about them any more.
func (s *publishers) forget(n *node) {
	for name, count := range n.published {
		s.leave(name, count)
	}
	n.published = nil
}

// gone returns alerts for scopes whose publisher did not return within DownAfter. A reconnecting encoder causes no
// alert.
func (s *publishers) gone(now time.Time) (alerts []Alert) {
	for _, name := range slices.Sorted(maps.Keys(s.absent)) {
		c := s.absent[name]
		if !c.left.IsZero() && !now.Before(s.due(c)) {
			a := Alert{Type: PublisherGone, At: clock(now), Scope: name, Node: c.node.ID, Region: c.node.region.ID, Role: c.node.role, Reason: c.why, Since: c.last}
			if a, ok := c.damper.add(now, a); ok {
				alerts = append(alerts, a)
			}
			c.left, c.gone = time.Time{}, now
		}
		if n := c.returned; n != nil {
			a := Alert{Type: PublisherBack, At: clock(now), Scope: name, Node: n.ID, Region: n.region.ID, Role: n.role, Since: c.came}
			if a, ok := c.damper.add(now, a); ok {
				alerts = append(alerts, a)
			}
			c.returned, c.gone = nil, time.Time{}
		}
		if a, ok := c.damper.flush(now); ok {
			alerts = append(alerts, a)
		}
		if c.left.IsZero() && c.damper.held == nil && passed(now, c.damper.last) && !c.awaited(now) {
			delete(s.absent, name)
		}
	}
	return alerts
}

// Publishing returns the scopes published at each node, including those whose publisher is still awaited, for
// [State.Resume].
func (s *publishers) Publishing() map[string][]string {
	all := make(map[string][]string)
	for id, n := range s.nodes {
		if len(n.published) > 0 {
			all[id] = slices.Sorted(maps.Keys(n.published))
		}
	}
	for name, a := range s.absent {
		if !a.left.IsZero() {
			all[a.node.ID] = append(all[a.node.ID], name)
		}
	}
	return all
}

// Resume restores, after [State.Recall], who published before a restart. Publishers that are gone since then are
// missed. Nodes that have sent a heartbeat meanwhile are skipped.
func (s *State) Resume(now, at time.Time, publishing map[string][]string) {
	s.grace = now.Add(max(s.file.DownAfter, Forgiven))
	for id, names := range publishing {
		n := s.nodes[id]
		if n == nil || !n.heard.IsZero() {
			continue
		}
		n.published = make(map[string]int, len(names))
		for _, name := range names {
			if last, ok := s.numbers[Alert{Scope: name}.Subject()]; ok && !last.At.Before(clock(at)) || n.published[name] > 0 {
				continue
			}
			n.published[name] = 1
			s.scopes[name]++
		}
	}
}
