package timeline

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Numbering places the HLS segments of a span in the playlists of its timeline. The zero value leaves them as the run's own index
// has them. A Numbering is never changed once it is part of a span.
type Numbering struct {
	// Playlist is the number of the span at which the playlists began. Renditions that do not fit begin new ones.
	Playlist int `json:"playlist,omitempty"`
	// Target and Part are the target duration and the part target of those playlists, in ms; 0 = the run's own.
	Target int64 `json:"target,omitempty"`
	Part   int64 `json:"part,omitempty"`
	// Shift is added to the timestamps in the segments, in ms. HLS allows them to go back at a discontinuity, but ffmpeg then
	// discards frames until they have caught up.
	Shift int64 `json:"shift,omitempty"`
	// Discontinuity is added to the run's count of discontinuities.
	Discontinuity int64 `json:"discontinuity,omitempty"`

	// Starts and Ends are by the names of the renditions. One that appears during the span has no start. Ends is valid once the
	// span is closed, and has the renditions that were in the catalog then.
	Starts map[string]Start `json:"starts,omitempty"`
	Ends   map[string]End   `json:"ends,omitempty"`
}

// Start is the first segment that a span has of a rendition.
type Start struct {
	First  uint64 `json:"first"`  // its number in the run
	Offset int64  `json:"offset"` // is added to such numbers in the playlist
}

// Sequence returns its number in the playlist.
func (s Start) Sequence() uint64 { return s.First + uint64(s.Offset) }

// End is the last segment that a span has of a rendition.
type End struct {
	Last          uint64           `json:"last"` // its number in the run
	Summary       hlsindex.Summary `json:"summary"`
	Time          int64            `json:"time"` // at which it ends, in ms, rounded up
	Discontinuity uint64           `json:"discontinuity,omitempty"`
	IndexGroup    uint64           `json:"index_group"` // has its record
	Field         hlsindex.Field   `json:"index"`
	Codec         string           `json:"codec"`
}

// EndAt returns the end of a rendition with the segment of a record.
func EndAt(of hlsindex.Rendition, last *hlsindex.Record, summary hlsindex.Summary) End {
	return End{
		Last: last.Sequence, Summary: summary, Time: (hlsindex.Time(summary.End, last.Timescale) + time.Millisecond - 1).Milliseconds(),
		Discontinuity: last.Discontinuity, Field: *of.HLS, Codec: CodecFamily(of.Codec),
	}
}

// Head is the first segment that a span is to have of a rendition.
type Head struct {
	hlsindex.Rendition
	First  uint64
	Record *hlsindex.Record // of that segment; nil = it has not begun
}

// maxStagger is how much earlier than the first rendition another may begin without overlapping the previous span.
const maxStagger = 500 * time.Millisecond

// Place returns a copy of a record of the run, with the numbers that it has in the playlist of a rendition.
func (n Numbering) Place(rendition string, r *hlsindex.Record) *hlsindex.Record {
	placed := *r
	placed.Sequence += uint64(n.Starts[rendition].Offset)
	placed.Discontinuity += uint64(n.Discontinuity)
	return &placed
}

// SameStart reports whether two numberings of a span give its segments the same numbers and timestamps.
func (n Numbering) SameStart(other Numbering) bool {
	return n.Playlist == other.Playlist && n.Shift == other.Shift && n.Discontinuity == other.Discontinuity && maps.Equal(n.Starts, other.Starts)
}

// Close returns the numbering with its ends.
func (n Numbering) Close(ends map[string]End) *Numbering {
	n.Ends = ends
	return &n
}

// Next numbers a span that follows a closed one. The first of heads must have a record. If the renditions do not fit, the span
// begins new playlists, and misfit says why.
func (n Numbering) Next(span int, heads []Head) (next *Numbering, misfit error) {
	next = &Numbering{Playlist: n.Playlist, Target: n.Target, Part: n.Part, Starts: make(map[string]Start)}
	var end, discontinuity int64
	for _, e := range n.Ends {
		end, discontinuity = max(end, e.Time+n.Shift), max(discontinuity, int64(e.Discontinuity)+n.Discontinuity)
		if n.Target == 0 {
			next.Target, next.Part = max(next.Target, e.Field.Duration), max(next.Part, e.Field.Part)
		}
	}
	if misfit = next.fits(n.Ends, heads); misfit != nil || len(n.Ends) == 0 {
		next.Playlist, next.Target, next.Part = span, 0, 0
	}
	lead := heads[0].Record.Start()
	start, first := lead, int64(math.MaxInt64)
	for _, h := range heads {
		s := Start{First: h.First, Offset: hlsindex.FirstSequence - int64(h.First)}
		if e, ok := n.Ends[h.HLS.Name]; ok && misfit == nil {
			s.Offset = int64(e.Last) + n.Starts[h.HLS.Name].Offset + 1 - int64(h.First)
		}
		if next.Starts[h.HLS.Name] = s; h.Record != nil {
			start, first = min(start, max(h.Record.Start(), lead-maxStagger)), min(first, int64(h.Record.Discontinuity))
		}
	}
	if next.Discontinuity = discontinuity + 1 - first; len(n.Ends) > 0 {
		next.Shift = end - start.Milliseconds()
	}
	return next, misfit
}

// fits says why playlists cannot go on with other renditions. Players read the multivariant playlist only once, and the targets
// of a media playlist must not change (RFC 8216bis, section 6.2.1).
func (n Numbering) fits(ends map[string]End, heads []Head) error {
	for _, name := range slices.Sorted(maps.Keys(ends)) {
		i := slices.IndexFunc(heads, func(h Head) bool { return h.HLS.Name == name })
		if i < 0 {
			return fmt.Errorf("the new publisher lacks the rendition %q", name)
		}
		switch h := heads[i]; {
		case CodecFamily(h.Codec) != ends[name].Codec:
			return fmt.Errorf("rendition %q changes from %q to %q", name, ends[name].Codec, CodecFamily(h.Codec))
		case h.HLS.Duration > n.Target:
			return fmt.Errorf("the target duration grows from %d s to %d s", n.Target/1000, h.HLS.Duration/1000)
		case 10*max(h.HLS.Part-n.Part, n.Part-h.HLS.Part) > n.Part: // another frame rate rounds it differently
			return fmt.Errorf("the part target changes from %d ms to %d ms", n.Part, h.HLS.Part)
		}
	}
	return nil
}

// CodecFamily returns a codec string without its profile and level, which players let change at a discontinuity.
func CodecFamily(codec string) string {
	family, _, _ := strings.Cut(codec[:min(len(codec), 16)], ".")
	switch family {
	case "avc3":
		return "avc1"
	case "hev1":
		return "hvc1"
	}
	return family
}

func (n Numbering) valid() bool {
	for _, e := range n.Ends {
		if !e.Field.Valid() || !e.Summary.Valid() {
			return false
		}
	}
	return max(len(n.Starts), len(n.Ends)) <= hlsindex.MaxRenditions && hlsindex.CheckTarget(time.Duration(n.Target)*time.Millisecond) == nil &&
		n.Part <= n.Target && (n.Target == 0 || n.Part >= hlsindex.MinPart.Milliseconds())
}
