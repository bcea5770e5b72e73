package hlsindex

import "time"

// pause is the time that playlists leave out at a discontinuity. It is empty at a change of format.
type pause struct{ from, to time.Duration }

const (
	// breakSkew is how much earlier than in the first rendition a discontinuity may fall in the others.
	breakSkew = 250 * time.Millisecond
	maxBreaks = 64
)

// breaks are the discontinuities of a run. Each rendition marks one at its first segment from there on, so all count alike
// (Apple's HLS authoring specification, rule 8.15).
type breaks struct {
	older  uint64 // than those in recent
	recent []pause
}

func (b *breaks) add(p pause) {
	if b.recent = append(b.recent, p); len(b.recent) > maxBreaks {
		b.older, b.recent = b.older+1, b.recent[1:]
	}
}

// count returns the number of discontinuities before a segment that begins at a time.
func (b *breaks) count(at time.Duration) uint64 {
	n := b.older
	for _, p := range b.recent {
		if p.to-breakSkew <= at || p.from < p.to && at > (p.to-p.from)/2+p.from {
			n++
		}
	}
	return n
}

// pauseAfter returns the first pause that is not empty and ends after a time.
func (b *breaks) pauseAfter(at time.Duration) (pause, bool) {
	for _, p := range b.recent {
		if p.from < p.to && p.to-at > maxDropout {
			return p, true
		}
	}
	return pause{}, false
}
