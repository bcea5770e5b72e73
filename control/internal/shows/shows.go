// Package shows has the rules by which the control API turns the reports of archives into one timeline for each show.
//
// An archive reports each run with its [Part] in a timeline. Several archives can have a copy of one show, each under a name of
// its own. The API tells that from a run that they share, and lists the show once. It has ended when no archive that still
// reports can continue it.
package shows

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Part is what one archive has of one run in a timeline.
type Part struct {
	apitypes.TimelinePart // its Name is "" if the archive reports no timelines

	Recording, Archive string // their ids
	Broadcast, Run     string
	Bytes              int64
	Live, Deleting     bool
	Silent             bool // the archive has stopped reporting, so Live and Open may be outdated
	Shared             bool // the run also has a part in another timeline
}

// Show is a timeline with at least one part.
type Show struct {
	ID, Scope, Owner string
	Began            int64     // orders lists
	Announced        time.Time // its last frame when its end was last announced; zero = never
	Parts            []Part
}

// Copy is what one archive has of a show: parts, the oldest first.
type Copy []Part

func (c Copy) duration() (ms int64) {
	for _, p := range c {
		ms += p.DurationMs
	}
	return ms
}

// End returns the position at which its media ends. Deleted runs keep their room, and a run that came back has media after
// that of the next part.
func (c Copy) End() time.Duration {
	var ms int64
	for _, p := range c {
		ms = max(ms, p.PositionMs) + p.DurationMs
	}
	return time.Duration(ms) * time.Millisecond
}

// LastRun returns the run of its last part that has media, which retention removes last; without one, that of its last part.
func (c Copy) LastRun() string {
	for _, p := range slices.Backward(c) {
		if p.DurationMs > 0 {
			return p.Run
		}
	}
	return c[len(c)-1].Run
}

// Copies returns the copies of the show, the best first. An archive that reports goes before one that is silent, and then the
// one that has more. Runs that are being deleted count only once all are.
func (s Show) Copies() (all []Copy) {
	parts := slices.Clone(s.Parts)
	if !s.Deleting() {
		parts = slices.DeleteFunc(parts, func(p Part) bool { return p.Deleting })
	}
	slices.SortFunc(parts, func(a, b Part) int {
		return cmp.Or(cmp.Compare(a.Archive, b.Archive), cmp.Compare(a.PositionMs, b.PositionMs), a.First.Compare(b.First))
	})
	for i, p := range parts {
		if i == 0 || p.Archive != parts[i-1].Archive {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], p)
	}
	slices.SortStableFunc(all, func(a, b Copy) int {
		switch {
		case a[0].Silent == b[0].Silent:
			return cmp.Compare(b.duration(), a.duration())
		case a[0].Silent:
			return 1
		}
		return -1
	})
	return all
}

// Deleting reports whether all of the show is to be deleted.
func (s Show) Deleting() bool {
	return !slices.ContainsFunc(s.Parts, func(p Part) bool { return !p.Deleting })
}

// Shared reports whether one of its runs also has media of another show.
func (s Show) Shared() bool {
	return slices.ContainsFunc(s.Parts, func(p Part) bool { return p.Shared })
}

// Recordings returns the ids of its runs, sorted.
func (s Show) Recordings() (ids []string) {
	for _, p := range s.Parts {
		ids = append(ids, p.Recording)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// State returns the state of the timeline. What a silent archive said last counts only if no other has the show.
func (s Show) State() string {
	heard := slices.ContainsFunc(s.Parts, func(p Part) bool { return !p.Silent })
	state := apitypes.TimelineEnded
	for _, p := range s.Parts {
		switch {
		case !p.Open || p.Silent && heard:
		case p.Live:
			return apitypes.TimelineLive
		default:
			state = apitypes.TimelineWaiting
		}
	}
	return state
}

// EndedSomewhere reports whether an archive has a copy that cannot be continued.
func (s Show) EndedSomewhere() bool {
	return slices.ContainsFunc(s.Copies(), func(c Copy) bool { return !slices.ContainsFunc(c, func(p Part) bool { return p.Open }) })
}

// Timeline returns the show as its account sees it, with the figures of its best copy. The caller sets Public.
func (s Show) Timeline() apitypes.Timeline {
	best := s.Copies()[0]
	t := apitypes.Timeline{
		ID: s.ID, Broadcast: best[0].Broadcast, State: s.State(), Archive: best[0].Archive, Deleting: s.Deleting(),
		Runs: len(s.Recordings()), Duration: float64(best.duration()) / 1000,
	}
	if s.Owner != s.Scope {
		t.Stream = s.Owner
	}
	for _, p := range best {
		t.Bytes += p.Bytes
	}
	if t.Duration > 0 { // the dates of a part without media say nothing about the rest
		best = slices.DeleteFunc(best, func(p Part) bool { return p.DurationMs == 0 })
	}
	t.First, t.From = best[0].First, float64(best[0].PositionMs)/1000
	for _, p := range best {
		if p.Last.After(t.Last) {
			t.Last = p.Last
		}
	}
	return t
}

// Ready reports whether the end of a timeline is news, given the last frame that was announced. A later end is news only if the
// show was continued after it had ended, which means after a break of more than [timeline.MaxBreak]. So a second archive, or one
// that was restarted, repeats no event.
func Ready(t apitypes.Timeline, announced time.Time) bool {
	return t.State == apitypes.TimelineEnded && !t.Deleting && t.Duration > 0 && t.Last.After(announced.Add(timeline.MaxBreak))
}
