package selection

import "time"

// Rules for edges on trial: one that was offered MaxTries times without a delivery is left out for TryAgain.
const (
	MaxTries = 50
	TryAgain = 24 * time.Hour
)

// try is the state of an edge on trial.
type try struct {
	offers int    // offers since its last delivery
	turn   uint64 // sequence number of its last offer
	closed time.Time
}

// pickTrial returns the unmeasured edge of the viewer's metro that has waited longest for its turn; -1 = none.
func (m *Measurements) pickTrial(now time.Time, v Viewer, list []candidate) int {
	best := -1
	for i, c := range list {
		if c.measured || c.Metro != v.Metro || m.closed(now, c.ID) {
			continue
		}
		if best < 0 || m.turn(c.ID) < m.turn(list[best].ID) || m.turn(c.ID) == m.turn(list[best].ID) && c.ID < list[best].ID {
			best = i
		}
	}
	return best
}

func (m *Measurements) closed(now time.Time, edge string) bool {
	t := m.tries[edge]
	return t != nil && !t.closed.IsZero() && now.Sub(t.closed) < TryAgain
}

func (m *Measurements) turn(edge string) uint64 {
	if t := m.tries[edge]; t != nil {
		return t.turn
	}
	return 0
}

// Tried records that a new viewer was offered an edge on trial. Viewers who already watch have a relay, so offers to
// them do not count.
func (m *Measurements) Tried(now time.Time, edge string) {
	if edge == "" {
		return
	}
	t := m.tries[edge]
	if t == nil {
		t = &try{}
		m.tries[edge] = t
	}
	if !t.closed.IsZero() { // TryAgain has passed
		t.closed, t.offers = time.Time{}, 0
	}
	m.turns++
	t.turn = m.turns
	if t.offers++; t.offers >= MaxTries {
		t.closed = now
	}
}
