package fleet

import (
	"slices"
	"strings"
	"time"
)

// Limits of a node's history. A short history is kept in more detail; samples are thinned out as it grows.
const (
	SampleEvery = 10 * time.Second // once the history is full
	MaxSamples  = 60

	sampleFirst = SampleEvery / 4
	maxHistory  = MaxSamples * SampleEvery
)

// Sample is the load of a node at one time.
type Sample struct {
	Sessions int
	SendMbps float64
	At       time.Time
}

// samples is the history of a node, oldest first.
type samples struct {
	all   []Sample
	every time.Duration // interval between two samples; 0 = none yet
}

// take adds a sample if one is due. A node that is down has no load; one that never sent a heartbeat gets no sample.
func (h *samples) take(now time.Time, n *node) {
	if n.heard.IsZero() {
		return
	}
	if h.every == 0 {
		h.every = sampleFirst
	}
	if last := len(h.all) - 1; last >= 0 && now.Sub(h.all[last].At) < h.every {
		return
	}
	is := Sample{At: now}
	if !n.lost {
		is.Sessions, is.SendMbps = n.beat.Sessions, n.beat.SendMbps
	}
	h.all = append(h.all, is)
	if len(h.all) > MaxSamples && h.every < SampleEvery {
		h.every *= 2
		h.thin()
	}
	old := max(0, len(h.all)-MaxSamples)
	for now.Sub(h.all[old].At) > maxHistory {
		old++
	}
	h.all = h.all[old:]
}

// thin drops every other sample, but keeps the newest.
func (h *samples) thin() {
	kept := make([]Sample, 0, MaxSamples)
	for i := (len(h.all) + 1) % 2; i < len(h.all); i += 2 {
		kept = append(kept, h.all[i])
	}
	h.all = kept
}

// History returns the recent samples of each node by id, oldest first, at most MaxSamples. Nodes that never sent a
// heartbeat have none.
func (s *State) History() map[string][]Sample {
	all := make(map[string][]Sample, len(s.nodes))
	for id, n := range s.nodes {
		all[id] = n.history.all
	}
	return all
}

// MaxEvents limits the events kept and shown.
const MaxEvents = 50

// Event is a period during which a relay was down or full. Events follow the displayed status immediately, unlike
// alerts, which are combined.
type Event struct {
	Node   string     `json:"node"`
	Region string     `json:"region"`
	Status NodeStatus `json:"status"` // down or saturated
	Reason Reason     `json:"reason,omitempty"`
	At     time.Time  `json:"at"`              // when it began
	Until  *time.Time `json:"until"`           // null = ongoing
	Times  int        `json:"times,omitempty"` // number of such periods less than a minute apart; 0 = one
	// Earlier lists the reasons before the current one, in order.
	Earlier []Reason `json:"earlier,omitempty"`
}

// because sets the newest reason. The list is copied, since documents may share it.
func (e *Event) because(why Reason) {
	if why != e.Reason {
		e.Earlier = slices.DeleteFunc(append(slices.Clone(e.Earlier), e.Reason), func(r Reason) bool { return r == why || r == "" })
		e.Reason = why
	}
}

// past is the newest event of a node.
type past struct {
	*Event      // nil = there was none
	unsure bool // it may be ongoing: the state of the node is unknown
}

// note updates the events to match the displayed status of a node.
func (s *State) note(now time.Time, n *node, is NodeStatus, why Reason) {
	e := n.past.Event
	same, goesOn := e != nil && e.Status == is, e != nil && (e.Until == nil || n.past.unsure)
	switch {
	case is == Unknown:
		if goesOn && !n.past.unsure {
			e.Until, n.past.unsure = new(clock(now)), true
		}
		return
	case same && goesOn:
		e.Until = nil
		e.because(why)
	case same && !passed(now, *e.Until):
		e.Until, e.Times = nil, max(e.Times, 1)+1
		e.because(why)
	default:
		if goesOn {
			e.Until = new(clock(now))
		}
		if is == Down || is == Saturated {
			n.past.Event = &Event{Node: n.ID, Region: n.region.ID, Status: is, Reason: why, At: clock(now)}
			s.events = slices.Insert(s.events, 0, n.past.Event)
			s.events = s.events[:min(len(s.events), MaxEvents)]
		}
	}
	n.past.unsure = false
}

// restoreEvents restores the events before a restart from an alert.
func (s *State) restoreEvents(a Alert) {
	n := s.nodes[a.Node]
	if n == nil || a.Scope != "" {
		return
	}
	why, _, _ := strings.Cut(a.Reason, ": ")
	switch a.Type {
	case RelayDown:
		s.note(a.At, n, Down, Reason(why))
	case RelaySaturated:
		s.note(a.At, n, Saturated, Reason(why))
	case RelayUp, RelayAdmitting:
		s.note(a.At, n, Up, "")
	}
}

// listEvents returns the events of the relays in the file, newest first.
func (s *State) listEvents() []Event {
	list := []Event{}
	for _, e := range s.events {
		if n := s.nodes[e.Node]; n != nil && (e.Until != nil || n.past.Event == e) {
			list = append(list, *e)
		}
	}
	return list
}
