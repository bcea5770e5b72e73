package selection

import (
	"cmp"
	"slices"
	"time"
)

// MaxFigures limits the figures saved for a restart; the newest are kept.
const MaxFigures = 10_000

// Figure is how fast an edge delivers to a group of viewers, those of a metro or a network.
type Figure struct {
	Metro    string    `json:"metro,omitempty"`
	ASN      uint32    `json:"asn,omitempty"`
	Edge     string    `json:"edge"`
	MedianUs uint32    `json:"median_us"`
	Last     time.Time `json:"last"` // time of the last delivery
}

// Figures returns the current figures in a stable order.
func (m *Measurements) Figures(now time.Time) []Figure {
	var all []Figure
	for group, edges := range m.groups {
		for edge, r := range edges {
			if median, ok := r.figure(now); ok {
				all = append(all, Figure{Metro: group.Metro, ASN: group.ASN, Edge: edge, MedianUs: uint32(median / time.Microsecond), Last: r.last.UTC().Round(0)})
			}
		}
	}
	slices.SortFunc(all, func(a, b Figure) int {
		return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.Edge, b.Edge), cmp.Compare(a.Metro, b.Metro), cmp.Compare(a.ASN, b.ASN))
	})
	return all[:min(len(all), MaxFigures)]
}

// Restore restores figures from before a restart, unless there are newer ones. Each counts as MeasuredFrom deliveries
// until it is an hour old.
func (m *Measurements) Restore(now time.Time, all []Figure) {
	for _, f := range all {
		group := Viewer{Metro: f.Metro, ASN: f.ASN}
		if f.Last.After(now) || !fresh(now, f.Last) || m.groups[group][f.Edge] != nil {
			continue
		}
		r := m.record(now, group, f.Edge)
		if r == nil {
			return
		}
		for range MeasuredFrom {
			r.add(f.Last, time.Duration(f.MedianUs)*time.Microsecond)
		}
		for _, last := range []map[string]time.Time{m.delivered, m.measured} {
			if last[f.Edge].Before(f.Last) {
				last[f.Edge] = f.Last
			}
		}
	}
}
