package selection

import (
	"maps"
	"time"
)

// MaxRecords limits the measured pairs of an edge and a group of viewers. Beyond it, new pairs are ignored until others
// have had no delivery for an hour.
const MaxRecords = 100_000

// Viewer is the location of a viewer. The address that it was derived from is not kept.
type Viewer struct {
	Metro string // "" = unknown
	ASN   uint32 // autonomous system number; 0 = unknown
}

// Measurements learns from viewers how fast edges deliver, and offers the fastest. Create it with [NewMeasurements]. It
// is not safe for concurrent use.
type Measurements struct {
	metros     map[string]Place
	groups     map[Viewer]map[string]*record // by metro or network alone, then by edge
	records    int
	swept      time.Time
	delivered  map[string]time.Time // last delivery of each edge
	measured   map[string]time.Time // likewise, to groups of viewers that have measured it
	deliveries deliveries
	tries      map[string]*try
	turns      uint64
	health     map[string]*check
	active     map[string]bool // metros whose edges have been offered
}

// NewMeasurements returns Measurements without data.
func NewMeasurements(metros map[string]Place) *Measurements {
	return &Measurements{
		metros: metros, groups: make(map[Viewer]map[string]*record), delivered: make(map[string]time.Time), measured: make(map[string]time.Time),
		deliveries: deliveries{all: make(map[session]*delivery)}, tries: make(map[string]*try),
		health: make(map[string]*check), active: make(map[string]bool),
	}
}

// Move sets the metros of a new fleet file.
func (m *Measurements) Move(metros map[string]Place) { m.metros = metros }

// count adds a confirmed delivery to the records of the viewer's groups.
func (m *Measurements) count(now time.Time, edge string, d *delivery) {
	m.delivered[edge] = now
	if t := m.tries[edge]; t != nil {
		t.offers, t.closed = 0, time.Time{}
	}
	for _, group := range []Viewer{{Metro: d.viewer.Metro}, {ASN: d.viewer.ASN}} {
		if group == (Viewer{}) {
			continue
		}
		if r := m.record(now, group, edge); r != nil {
			r.add(now, d.latency)
			if len(r.latencies) >= MeasuredFrom {
				m.measured[edge] = now
			}
		}
	}
}

func (m *Measurements) record(now time.Time, group Viewer, edge string) *record {
	r := m.groups[group][edge]
	if r != nil {
		return r
	}
	m.sweep(now)
	if m.records >= MaxRecords {
		return nil
	}
	if m.groups[group] == nil {
		m.groups[group] = make(map[string]*record)
	}
	r = &record{}
	m.groups[group][edge] = r
	m.records++
	return r
}

// sweep drops stale data, once a minute.
func (m *Measurements) sweep(now time.Time) {
	if now.Sub(m.swept) < time.Minute {
		return
	}
	m.swept = now
	for group, edges := range m.groups {
		for edge, r := range edges {
			if now.Sub(r.last) >= Stale {
				delete(edges, edge)
				m.records--
			}
		}
		if len(edges) == 0 {
			delete(m.groups, group)
		}
	}
	for _, all := range []map[string]time.Time{m.delivered, m.measured} {
		maps.DeleteFunc(all, func(_ string, last time.Time) bool { return now.Sub(last) >= Stale })
	}
}

// figure returns how fast an edge is for a viewer: as measured in the same network, otherwise in the same metro.
func (m *Measurements) figure(now time.Time, v Viewer, edge string) (time.Duration, bool) {
	if v.ASN != 0 {
		if f, ok := m.groups[Viewer{ASN: v.ASN}][edge].figure(now); ok {
			return f, true
		}
	}
	return m.groups[Viewer{Metro: v.Metro}][edge].figure(now)
}

// delivers reports whether the edge has served any viewer within the last hour.
func (m *Measurements) delivers(now time.Time, edge string) bool {
	return fresh(now, m.delivered[edge])
}

// fresh reports whether a time is within the last hour; the zero time is not.
func fresh(now, last time.Time) bool { return !last.IsZero() && now.Sub(last) < Stale }
