package simmesh

import (
	"slices"
	"time"
)

// Playout is what a player makes of a publisher's frames: it shows them in order, each as soon as it
// can.
type Playout struct {
	First, Last time.Time       // when it showed those frames
	Gaps        []time.Duration // between two frames, the longest first
	Frames      int
	Lost        int // between the first and the last
	Late        int // shown more than a second after they were published
}

// Playout plays the frames of a publisher that were due from a time on.
func (v *Viewer) Playout(p *Publisher, from time.Time) (out Playout) {
	v.mu.Lock()
	defer v.mu.Unlock()
	missing := 0
	for group := range p.Groups() {
		s := v.seen[groupID{p.id, group}]
		for i := range frames * p.stretch {
			switch due := p.began.Add(p.due(group, i)); {
			case due.Before(from):
			case s == nil || i >= len(s.frames):
				missing++
			default:
				out.show(s.frames[i], due, missing)
				missing = 0
			}
		}
	}
	slices.Sort(out.Gaps)
	slices.Reverse(out.Gaps)
	return out
}

// show adds a frame that follows some that are missing.
func (p *Playout) show(arrived, due time.Time, missing int) {
	if p.Frames++; p.Frames == 1 {
		p.First, p.Last = arrived, arrived
		return
	}
	gap := max(arrived.Sub(p.Last), 0)
	p.Last, p.Gaps, p.Lost = p.Last.Add(gap), append(p.Gaps, gap), p.Lost+missing
	if p.Last.Sub(due) > time.Second {
		p.Late++
	}
}
