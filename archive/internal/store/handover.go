package store

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// A run that continues the timeline of a twin's run keeps a copy of the span before its own. That copy overrules the twin's, which
// may be open for ever, or longer once the twin returns. So positions and segment numbers stay as they were handed out.

// closures has those copies, by the key of the run that they are about, and then by the run that keeps them.
type closures struct {
	mu  sync.Mutex
	all map[string]map[*Run][]timeline.Span
}

// Follow notes the closed span of a twin's run after which the run's next span begins. PutSpan stores that.
func (r *Run) Follow(before timeline.Span) {
	r.update(func() {
		kept := slices.DeleteFunc(slices.Clone(r.state.Follows), func(s timeline.Span) bool { return s.SamePlace(before) })
		r.state.Follows = append(kept[max(len(kept)+1-maxSpans, 0):], before)
	})
	r.store.noteClosed(r)
}

// noteClosed brings the closures of a run up to date.
func (s *Store) noteClosed(r *Run) {
	s.setClosures(r, r.snapshot().Follows)
}

func (s *Store) setClosures(keeper *Run, spans []timeline.Span) {
	c := &s.closures
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range keeper.closes {
		if delete(c.all[key], keeper); len(c.all[key]) == 0 {
			delete(c.all, key)
		}
	}
	keeper.closes = nil
	for _, span := range spans {
		key := folder(keeper.Broadcast) + "/" + span.Run
		if c.all[key] == nil {
			c.all[key] = make(map[*Run][]timeline.Span)
		}
		c.all[key][keeper], keeper.closes = append(c.all[key][keeper], span), append(keeper.closes, key)
	}
}

// closedByTwins returns the spans of the run that other runs have a copy of.
func (r *Run) closedByTwins() (spans []timeline.Span) {
	c := &r.store.closures
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kept := range c.all[r.key] {
		spans = append(spans, kept...)
	}
	return spans
}

// overrule replaces the run's spans by their closures. One that its archive had no time to write is added.
func (r *Run) overrule(spans []timeline.Span, current string) []timeline.Span {
	for _, closed := range r.closedByTwins() {
		last, _ := timeline.Last(spans, nil)
		if i := slices.IndexFunc(spans, closed.SamePlace); i >= 0 {
			spans[i] = closed
		} else if closed.Timeline == current && (last.Timeline != current || last.Number < closed.Number) {
			spans = append(spans, closed)
		}
	}
	return spans
}

// Superseded reports whether a twin has continued the timeline after the run's last span, which has closed that.
func (r *Run) Superseded() bool {
	last, ok := timeline.Last(r.Spans(), nil)
	return ok && slices.ContainsFunc(r.closedByTwins(), last.SamePlace)
}

// Branch moves the run's spans of a timeline, from a number on, to a new timeline. They keep their numbers and positions, as if
// the earlier runs had been deleted.
func (r *Run) Branch(old string, from int, id string) error {
	r.update(func() {
		r.state.Spans = slices.Clone(r.state.Spans)
		for i, s := range r.state.Spans {
			if s.Timeline == old && s.Number >= from {
				r.state.Spans[i].Timeline = id
			}
		}
		if last, _ := timeline.Last(r.state.Spans, nil); last.Timeline == id {
			r.state.Timeline = id
		}
		r.state.Follows = slices.DeleteFunc(slices.Clone(r.state.Follows), func(s timeline.Span) bool { return s.Timeline == old && s.Number >= from-1 })
	})
	r.store.noteClosed(r)
	r.notifySiblings()
	return r.Save()
}

// Duplicates reports whether another run of the same publisher has all groups of this run's audio and video, in one span.
// Of two runs that have the same, only the younger is a duplicate.
func (r *Run) Duplicates(ctx context.Context, original *Run) bool {
	from, to, media := r.Span()
	span, ok := timeline.Last(original.snapshot().Spans, nil) // as its own archive has it
	_, end, _ := original.Span()
	if !ok || original.started >= r.started && end <= to || media && (span.From > from || !span.Open && span.To <= to) {
		return false
	}
	for _, t := range r.Tracks() {
		if t.Format().Kind != "" && !t.within(ctx, original.Track(t.Name)) {
			return false
		}
	}
	return true
}

// within reports whether another track, which may be nil, has all groups of the track, and goes on for as long.
func (t *Track) within(ctx context.Context, other *Track) bool {
	own := t.Extent()
	if own.Groups == 0 {
		return true
	}
	if other == nil || other.Extent().MaxTime < own.MaxTime {
		return false
	}
	ours, err := t.Groups(ctx, Query{})
	if err != nil {
		return false
	}
	theirs, err := other.Groups(ctx, Query{Pages: func(e Extent) bool { return e.MaxTime >= own.MinTime && e.MinTime <= own.MaxTime }})
	has := make(map[uint64]bool, len(theirs))
	for _, g := range theirs {
		has[g.Number] = true
	}
	for _, gap := range other.Gaps() {
		for _, g := range ours {
			has[g.Number] = has[g.Number] && (g.Number < gap.From || g.Number > gap.To)
		}
	}
	return err == nil && !slices.ContainsFunc(ours, func(g Group) bool { return !has[g.Number] })
}

// Lag returns how far a twin's run that is being recorded may be behind its publisher here; 0 for any other run.
func (r *Run) Lag() time.Duration {
	if r.twin == nil || r.Ended() {
		return 0
	}
	const upload = 5 * time.Second
	return sharedChunkTime + pollEvery + upload
}
