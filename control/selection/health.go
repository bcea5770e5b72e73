package selection

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Health checks of edges.
const (
	CheckEvery   = time.Minute
	CheckTimeout = 3 * time.Second
	MaxFailures  = 2 // consecutive failures after which an edge is not offered
)

// check is the state of an edge's health checks.
type check struct {
	last     time.Time // start of the last check
	failures int       // consecutive failures
}

// Check is an edge whose health check is due.
type Check struct{ ID, URL string }

// Checks returns the due checks, ordered by id, and marks them as started. Edges in metros that were not offered to
// anybody are not checked.
func (m *Measurements) Checks(now time.Time, regions []Region) (due []Check) {
	known := make(map[string]bool)
	for _, r := range regions {
		for _, e := range r.Edges {
			known[e.ID] = true
			if !m.active[e.Metro] {
				continue
			}
			c := m.health[e.ID]
			if c == nil {
				c = &check{}
				m.health[e.ID] = c
			}
			if now.Sub(c.last) >= CheckEvery {
				c.last = now
				due = append(due, Check{e.ID, e.URL})
			}
		}
	}
	m.prune(known)
	slices.SortFunc(due, func(a, b Check) int { return cmp.Compare(a.ID, b.ID) })
	return due
}

// prune drops edges that have left the fleet.
func (m *Measurements) prune(known map[string]bool) {
	maps.DeleteFunc(m.health, func(edge string, _ *check) bool { return !known[edge] })
	maps.DeleteFunc(m.tries, func(edge string, _ *try) bool { return !known[edge] })
}

// Checked records the result of a check.
func (m *Measurements) Checked(edge string, ok bool) {
	c := m.health[edge]
	switch {
	case c == nil:
	case ok:
		c.failures = 0
	default:
		c.failures++
	}
}

// Reachable returns the regions with unreachable edges marked as down.
func (m *Measurements) Reachable(now time.Time, regions []Region) []Region {
	regions = slices.Clone(regions)
	for i := range regions {
		regions[i].Edges = slices.Clone(regions[i].Edges)
		for j := range regions[i].Edges {
			if e := &regions[i].Edges[j]; !m.Answers(now, e.ID) {
				e.Status = max(e.Status, Down)
			}
		}
	}
	return regions
}

// Blind reports whether all of several edges fail their checks. Then the checker is probably cut off.
func (m *Measurements) Blind() bool {
	for _, c := range m.health {
		if c.failures < MaxFailures {
			return false
		}
	}
	return len(m.health) > 1
}

// Answers reports whether viewers can probably reach an edge: its checks succeed, or viewers reach it anyway.
func (m *Measurements) Answers(now time.Time, edge string) bool {
	c := m.health[edge]
	return c == nil || c.failures < MaxFailures || m.delivers(now, edge)
}
