package replays

import (
	"context"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// listedGroups is how many stored groups a listing covers in each direction.
	listedGroups = 128
	// A publisher leaves out numbers if one in sparseShare of its groups is followed by a hole that is no gap of the recording.
	// Rarer holes are from a pause or a crash of the recorder, and count as missing.
	sparseShare = 8
)

// listedTrack returns the recorded track whose listings have that name, or nil.
func (s *source) listedTrack(name string) *store.Track {
	if listed, ok := replay.ListedTrack(name); ok && s.run.Track(name) == nil {
		return s.run.Track(listed)
	}
	return nil
}

// feedNothing is the feed of a track whose groups are only fetched.
func feedNothing(context.Context, *moq.TrackWriter) error { return nil }

// writeListing writes the listing around the number of g, and ends g.
func (s *source) writeListing(ctx context.Context, t *store.Track, g *moq.GroupWriter) {
	l, err := s.listing(ctx, t, min(g.Sequence(), replay.LastGroup))
	if ctx.Err() != nil { // what was on the air may have been misjudged
		err = moq.ErrCancelled
	}
	if err == nil {
		err = g.WriteFrame(moq.Frame{Payload: l.Append(nil)})
	}
	if err != nil {
		g.Abort(err)
		return
	}
	_ = g.Close() // it fails only if nobody wants the group any more
}

// listing returns which groups around a number copyGroup serves.
func (s *source) listing(ctx context.Context, t *store.Track, around uint64) (replay.Listing, error) {
	w, err := s.airedAround(ctx, t, around)
	if err != nil {
		return nil, err
	}
	lost, holes := t.MayHaveLost(), 0
	for i := 1; i < len(w.stored); i++ {
		if first := w.stored[i-1] + 1; first < w.stored[i] && !lost(first, w.stored[i]-1) {
			holes++
		}
	}
	sparse := holes*sparseShare >= len(w.stored)
	return replay.NewListing(w.first, w.last, w.aired, func(first, last uint64) replay.Presence {
		i, _ := slices.BinarySearch(w.stored, first)
		if withheld := w.stored[i] <= last; withheld || !sparse || lost(first, last) {
			return replay.Missing
		}
		return replay.Unused
	}), nil
}

// window is the groups that a track has from first to last.
type window struct {
	first, last uint64
	stored      []uint64 // sorted; it can reach beyond first and last
	aired       []uint64 // those of them that were on the air
}

// airedAround returns a window that includes a number.
func (s *source) airedAround(ctx context.Context, t *store.Track, around uint64) (w window, err error) {
	below, above, err := t.Around(ctx, around, listedGroups)
	if err != nil {
		return w, err
	}
	w.last = replay.LastGroup
	if len(below) == listedGroups {
		w.first = below[0].Number
	}
	if len(above) == listedGroups {
		w.last = above[len(above)-1].Number
	}
	groups := slices.Concat(below, above)
	var aired func(store.Readable) bool
	if isAAC(t.Name) && !s.whole { // as in originalAired
		original := window{last: replay.LastGroup}
		if o := s.run.Track(strings.TrimSuffix(t.Name, transcoded.RecordedSuffix)); o != nil {
			if original, err = s.airedAround(ctx, o, around); err != nil {
				return w, err
			}
		}
		w.first, w.last = max(w.first, original.first), min(w.last, original.last)
		aired = func(g store.Readable) bool { return slices.Contains(original.aired, g.Number) }
	} else {
		var decided uint64
		aired, decided = s.decideAhead(ctx, t, above)
		w.last = min(w.last, decided)
	}
	for _, g := range groups {
		w.stored = append(w.stored, g.Number)
		if w.first <= g.Number && g.Number <= w.last && aired(g) {
			w.aired = append(w.aired, g.Number)
		}
	}
	return w, nil
}

// decideAhead returns a function that reports whether a group was on the air, and the number up to which that is certain. ahead
// are the groups that a reader comes to next. While a run is off the air, its newest groups may yet get a span, and a reader must
// not wait for that before it has had the earlier ones.
func (s *source) decideAhead(ctx context.Context, t *store.Track, ahead []store.Readable) (aired func(store.Readable) bool, upTo uint64) {
	var first, last store.Group
	if len(ahead) > 0 {
		first, last = ahead[0].Group, ahead[len(ahead)-1].Group
	}
	wasOnAir := s.onAirTest(ctx, t, first)
	aired = func(g store.Readable) bool { return g.Empty || wasOnAir(g.Group) }
	for i, g := range slices.Backward(ahead) {
		switch {
		case g.Empty || !aired(g):
		case i < len(ahead)-1:
			return aired, g.Number
		default:
			return aired, replay.LastGroup
		}
	}
	wasOnAir = s.onAirTest(ctx, t, last)
	return aired, replay.LastGroup
}
