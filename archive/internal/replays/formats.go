package replays

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// A third-party publisher can change a track's format without renaming it. This file finds where each earlier format ends.

// formatChange names the first group of a format in one track.
type formatChange struct {
	track string
	group uint64
}

// earlierFormats returns the formats before the newest that a track has media in from a timestamp on, the oldest first.
func (s *source) earlierFormats(ctx context.Context, t *store.Track, start time.Duration) (earlier []catalog.EarlierFormat) {
	formats := t.Formats()
	if len(formats) < 2 {
		return nil
	}
	s.findChanges(ctx, t, formats[1:])
	for i, next := range formats[1:] {
		end := t.Time(t.Extent().MaxTime) + time.Millisecond // until the next format has a group
		if known, ok := s.changes.Load(formatChange{t.Name, next.From}); ok {
			end = known.(time.Duration)
		}
		if end > start {
			earlier, start = append(earlier, catalog.EarlierFormat{Format: formats[i], End: end, EndGroup: next.From}), end
		}
	}
	return earlier
}

// findChanges notes the timestamps at which some formats begin. It reads the track's index only if one of them is new.
func (s *source) findChanges(ctx context.Context, t *store.Track, formats []store.Format) {
	highest, _ := t.Highest()
	unknown := slices.DeleteFunc(slices.Clone(formats), func(f store.Format) bool {
		_, known := s.changes.Load(formatChange{t.Name, f.From})
		return known || f.From > highest
	})
	if len(unknown) == 0 {
		return
	}
	groups, err := t.Groups(ctx, store.Query{})
	if err != nil { // the next version of the catalog tries again
		return
	}
	for _, f := range unknown {
		if i := slices.IndexFunc(groups, func(g store.Group) bool { return g.Number >= f.From }); i >= 0 {
			s.changes.Store(formatChange{t.Name, f.From}, t.Time(groups[i].Timestamp))
		}
	}
}
