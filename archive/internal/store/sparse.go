package store

import "slices"

// A recorder that is not told of unused numbers, as up to 0.5.0, takes the first holes of each subscription for gaps. So does one
// whose publisher declares none. The numbers of such a track betray it: they run like a clock, far ahead of its groups.

const (
	// A track is numbered by time if it has at least minSpacing numbers outside its gaps for each group, and about one for each millisecond.
	minSpacing = 8
	// A hole of such a track has at least one part in holeShare of the usual spacing, or wideHole numbers.
	holeShare, wideHole = 16, 1000
)

// spacing returns how far apart the groups of a track are on average; 0 = it is not numbered by time.
func (m *trackManifest) spacing() uint64 {
	var numbers, groups, millis uint64
	for _, p := range m.Pages {
		if p.Groups > 0 {
			numbers, groups, millis = numbers+p.MaxGroup-p.MinGroup, groups+uint64(p.Groups), millis+uint64(max(p.Last-p.First, 0))
		}
	}
	for _, g := range m.Gaps {
		numbers -= min(g.To-g.From+1, numbers)
	}
	if groups == 0 || len(m.Gaps) >= maxGaps || numbers/groups < minSpacing || numbers < millis/2 {
		return 0
	}
	return numbers / groups
}

// realGaps returns a copy of the gaps, without the holes of a track that is numbered by time and has no declarations.
func (m *trackManifest) realGaps() []Gap {
	gaps := slices.Clone(m.Gaps)
	if len(gaps) == 0 || m.Declares {
		return gaps
	}
	spacing := m.spacing()
	narrowest := max(min(spacing/holeShare, wideHole), minSpacing)
	return slices.DeleteFunc(gaps, func(g Gap) bool { return spacing > 0 && g.To-g.From+1 >= narrowest })
}

// NoteDeclaration records that the track's publisher declares its unused numbers, so that all gaps from now on are losses.
func (t *Track) NoteDeclaration() {
	t.update(func() { t.state.Gaps, t.state.Declares = t.state.realGaps(), true })
}

// Sparse reports whether the publisher leaves out numbers, so that a hole which is no gap is no loss.
func (t *Track) Sparse() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.Declares || t.state.spacing() > 0
}
