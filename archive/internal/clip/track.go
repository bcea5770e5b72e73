package clip

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/media"
)

const (
	// MaxSamples bounds the samples of a track in a clip: 12 hours at 60 frames a second.
	MaxSamples = 12 * 3600 * 60
	// preRoll is how much audio precedes the start of a clip, for decoders to settle. Opus needs 80 ms (RFC 7845, section 4.6).
	preRoll = 100 * time.Millisecond
	// longestGroup is how far before the start of a clip its first group is looked for.
	longestGroup = 5 * time.Minute
)

// sample is what the tables of an MP4 say about a frame or packet.
type sample struct {
	dts    int64
	offset int32 // of its presentation time
	size   uint32
	key    bool
}

// piece is the samples of one group that a clip has. In the MP4 it is a chunk.
type piece struct {
	blocks  []*block
	samples int
	time    time.Duration
	size    int64
	at      int64 // in the media data
}

// track is one track of a clip.
type track struct {
	source *store.Track
	init   *cmaf.Init
	scale  media.Track // only its timescale is set
	groups []store.Group

	samples      []sample
	lastDuration uint32
	pieces       []piece
}

// openTrack finds the groups of a track from the last that begins at or before from, up to to. If their format changes,
// until is the start of the first that differs. t is nil if there is no such group.
func openTrack(ctx context.Context, source *store.Track, from, to time.Duration, b *budget) (t *track, until time.Duration, err error) {
	groups, err := groupsNear(ctx, source, from, to, b)
	if err != nil {
		return nil, 0, err
	}
	groups = slices.DeleteFunc(groups, func(g store.Group) bool { return source.Time(g.Timestamp) >= to })
	if len(groups) == 0 {
		return nil, to, nil
	}
	first := 0
	for first+1 < len(groups) && source.Time(groups[first+1].Timestamp).Truncate(time.Millisecond) <= from {
		first++
	}
	segment, next, changes := formatOf(source, groups[first].Number)
	t = &track{source: source}
	if t.init, err = cmaf.ParseInit(segment); err != nil {
		return nil, 0, fmt.Errorf("track %q: %w", source.Name, ErrContainer)
	}
	t.scale.Timescale = t.init.Timescale
	if earlier := first - 1; !t.init.Video && earlier >= 0 { // for the pre-roll
		if other, _, _ := formatOf(source, groups[earlier].Number); slices.Equal(other, segment) {
			first = earlier
		}
	}
	t.groups = groups[first:]
	if i := slices.IndexFunc(t.groups, func(g store.Group) bool { return changes && g.Number >= next }); i >= 0 {
		t.groups, to = t.groups[:i], source.Time(t.groups[i].Timestamp)
	}
	return t, to, nil
}

// groupsNear lists the groups of the pages that a span can need, as far as the budget allows.
func groupsNear(ctx context.Context, source *store.Track, from, to time.Duration, b *budget) ([]store.Group, error) {
	var refused error
	groups, err := source.Groups(ctx, store.Query{Pages: func(e store.Extent) bool {
		if refused != nil || source.Time(e.MaxTime) < from-longestGroup || source.Time(e.MinTime) >= to {
			return false
		}
		refused = b.add(e.Groups * groupCost)
		return refused == nil
	}})
	return groups, cmp.Or(refused, err)
}

// pick adds those samples of a group that are needed to present the times between from and to.
func (t *track) pick(samples []found, from, to time.Duration) (p piece) {
	var open *block // has the sample before; nil = that was left out
	for _, s := range samples[:t.needed(samples, to)] {
		if !t.takes(s.Sample, from, p.samples == 0) {
			open = nil
			continue
		}
		if p.samples == 0 {
			p.time = t.scale.Time(s.DTS)
		}
		if open == nil || !open.extend(s) {
			open = &block{init: t.init, frames: s.frame, skip: s.index, at: p.size}
			p.blocks = append(p.blocks, open)
		}
		open.count, open.size, open.kept = open.count+1, open.size+int64(s.size), append(open.kept, s.Payload...)
		p.samples, p.size = p.samples+1, p.size+int64(s.size)
		t.add(s)
	}
	return p
}

// needed returns how many samples of a group have to be decoded to present all that comes before to.
func (t *track) needed(samples []found, to time.Duration) int {
	n := len(samples)
	for n > 0 && t.scale.Time(samples[n-1].PTS) >= to {
		n--
	}
	return n
}

// takes reports whether a sample belongs in the clip. first: none of its group does so far.
func (t *track) takes(s cmaf.Sample, from time.Duration, first bool) bool {
	if t.init.Video {
		return s.Key || !first || len(t.samples) > 0
	}
	overlaps := len(t.samples) > 0 && s.DTS <= t.samples[len(t.samples)-1].dts
	return !overlaps && t.scale.Time(s.DTS+int64(s.Duration)) > from-preRoll
}

// add appends a sample. Decode times have to rise, by no more than a duration can say; a gap lengthens the sample before it.
func (t *track) add(s found) {
	dts := s.DTS
	if n := len(t.samples); n > 0 {
		dts = min(max(dts, t.samples[n-1].dts+1), t.samples[n-1].dts+math.MaxInt32)
	}
	offset := int32(min(max(s.PTS-s.DTS, math.MinInt32), math.MaxInt32))
	t.samples, t.lastDuration = append(t.samples, sample{dts, offset, uint32(s.size), s.Key}), max(s.Duration, 1)
}

// presented returns the time from the first sample that is shown to the end of the last.
func (t *track) presented() (start, end time.Duration) {
	if len(t.samples) == 0 {
		return 0, math.MinInt64
	}
	first, last := t.samples[0].dts+int64(t.samples[0].offset), int64(math.MinInt64)
	for _, s := range t.samples {
		last = max(last, s.dts+int64(s.offset))
	}
	return t.scale.Time(first), t.scale.Time(last + int64(t.lastDuration))
}
