package fleet

import (
	"iter"
	"slices"
	"time"
)

// Memory is the state that a later process needs to continue alerts and events as if there had been no restart.
type Memory struct {
	Bells    map[string]Ring     `json:"bells,omitempty"`    // by subject
	Events   []Event             `json:"events,omitempty"`   // the newest first
	Standing map[string]Standing `json:"standing,omitempty"` // by node
}

// Standing is the displayed status of a node, and since when.
type Standing struct {
	Status NodeStatus `json:"status"`
	Since  time.Time  `json:"since"`
}

// Ring is the saved alert state of a relay, a region or the fleet.
type Ring struct {
	Reported NodeStatus `json:"told,omitempty"`
	Sent     NodeStatus `json:"sent,omitempty"`
	Last     time.Time  `json:"last,omitzero"`
	Down     time.Time  `json:"down,omitzero"`
	Held     *Kept      `json:"held,omitempty"`
	More     int        `json:"more,omitempty"`
	Next     uint64     `json:"next,omitempty"` // number of the next alert
}

// Kept is an alert with all the fields that make up its id.
type Kept struct {
	Alert
	Since time.Time `json:"since,omitzero"`
}

// Keep converts an alert for saving.
func (a Alert) Keep() Kept { return Kept{a, a.Since} }

// Back converts it back.
func (k Kept) Back() Alert {
	k.Alert.Since = k.Since
	return k.Alert
}

// dampers yields those of the fleet, its regions and relays, by subject.
func (s *State) dampers() iter.Seq2[string, *damper] {
	return func(yield func(string, *damper) bool) {
		if !yield(Alert{Type: FleetDown}.Subject(), &s.damper) {
			return
		}
		for _, r := range s.regions {
			if !yield(Alert{Region: r.ID}.Subject(), &r.damper) {
				return
			}
			for _, n := range r.nodes {
				if !yield(Alert{Node: n.ID}.Subject(), &n.damper) {
					return
				}
			}
		}
	}
}

// Memory returns the state for [State.Remember].
func (s *State) Memory() Memory {
	m := Memory{Bells: make(map[string]Ring), Events: s.listEvents(), Standing: make(map[string]Standing)}
	for id, n := range s.nodes {
		if n.status != Unknown {
			m.Standing[id] = Standing{n.status, clock(n.since)}
		} else if n.earlier.Status != "" {
			m.Standing[id] = n.earlier
		}
	}
	for i, e := range m.Events {
		if p := s.nodes[e.Node].past; p.unsure && p.At.Equal(e.At) {
			m.Events[i].Until = nil
		}
	}
	for subject, b := range s.dampers() {
		r := Ring{Reported: b.reported, Sent: b.sent, Last: b.last, Down: b.down, More: b.more}
		if b.held != nil {
			r.Held = new(b.held.Keep())
		}
		if last, ok := s.numbers[subject]; ok {
			r.Next = last.Seq + 1
		}
		if r != (Ring{}) {
			m.Bells[subject] = r
		}
	}
	return m
}

// Remember is [State.Recall] with the memory of the previous process. Only alerts that are not in that memory count.
func (s *State) Remember(m Memory, alerts []Alert) {
	for _, e := range slices.Backward(m.Events) {
		if n := s.nodes[e.Node]; n != nil {
			n.past = past{Event: &e}
			s.events = slices.Insert(s.events, 0, &e)
		}
	}
	for id, is := range m.Standing {
		if n := s.nodes[id]; n != nil {
			n.earlier = is
		}
	}
	for subject, b := range s.dampers() {
		if r, ok := m.Bells[subject]; ok {
			*b = damper{reported: r.Reported, sent: r.Sent, last: r.Last, down: r.Down, more: r.More}
			if r.Held != nil {
				b.held = new(r.Held.Back())
			}
		}
	}
	s.recall(alerts, func(a Alert) bool { return a.Seq < m.Bells[a.Subject()].Next })
}
