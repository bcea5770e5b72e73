package clip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/silence"
	"github.com/moqmesh/moqmesh/media"
)

const (
	// MaxSamples bounds the samples of a track in a clip: 12 hours at 60 frames a second.
	MaxSamples = 12 * 3600 * 60
	// preRoll is how much audio precedes the start of a clip, for decoders to settle. Opus needs 80 ms (RFC 7845, section 4.6).
	preRoll = 100 * time.Millisecond
	// longestGroup is how far before the start of a clip its first group is looked for.
	longestGroup = 5 * time.Minute
	// maxSilence is the longest hole in the audio that is filled.
	maxSilence = time.Hour
)

// piece is the samples of one group that a clip has. In the MP4 it is a chunk.
type piece struct {
	blocks  []*block
	samples int
	time    time.Duration
	size    int64
	at      int64 // in the media data
}

// input is the groups of a stored track that a part needs.
type input struct {
	source *store.Track
	init   *cmaf.Init
	scale  media.Track // only its timescale is set
	groups []store.Group
}

// track is one track of a clip. It has the format of its first input.
type track struct {
	init  *cmaf.Init
	scale media.Track // only its timescale is set

	in      *input // the latest
	joined  bool   // that is not of the first part
	earlier int    // how many samples came before it

	samples      []cmaf.ListedSample
	lastDuration uint32
	filler       silence.Filler
	silence      int // bytes
	pieces       []piece
}

func newTrack(init *cmaf.Init) *track {
	t := &track{init: init, scale: media.Track{Timescale: init.Timescale}}
	t.filler.Use(init, init.Timescale, maxSilence)
	return t
}

// openInput finds the groups of a track from the last that begins at or before from, up to to. If their format changes,
// until is the start of the first that differs. t is nil if there is no such group.
func openInput(ctx context.Context, source *store.Track, from, to time.Duration, b *budget) (t *input, until time.Duration, err error) {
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
	format, next, changes := formatOf(source, groups[first].Number)
	t = &input{source: source}
	if t.init, err = describe(ctx, source, format, groups[first:]); err != nil {
		return nil, 0, err
	}
	t.scale.Timescale = t.init.Timescale
	if earlier := first - 1; !t.init.Video && earlier >= 0 { // for the pre-roll
		if other, _, _ := formatOf(source, groups[earlier].Number); other.SameDecoder(format) {
			first = earlier
		}
	}
	t.groups = groups[first:]
	if i := slices.IndexFunc(t.groups, func(g store.Group) bool { return changes && g.Number >= next }); i >= 0 {
		t.groups, to = t.groups[:i], source.Time(t.groups[i].Timestamp)
	}
	return t, to, nil
}

// describe returns the init segment of a track. If the catalog does not say enough, one of the first groups has to.
func describe(ctx context.Context, source *store.Track, format catalog.Rendition, groups []store.Group) (*cmaf.Init, error) {
	const attempts = 32
	t, err := container.Describe(format, nil)
	var unread error
	for i := 0; errors.Is(err, container.ErrNeedsFrame) && i < min(len(groups), attempts); i++ {
		for f, failed := range source.Stored(ctx, groups[i].Number) {
			if unread = failed; failed == nil {
				t, err = container.Describe(format, f.Payload)
			}
			break
		}
	}
	if err != nil {
		return nil, cmp.Or(unread, fmt.Errorf("%w: %w", ErrContainer, err))
	}
	return t.Parsed, nil
}

// storedFrame is a frame of the store for a [container.Reader].
func storedFrame(frame store.Range, timescale uint64, payload []byte) container.Frame {
	return container.Frame{Index: frame.First(), Timestamp: frame.Timestamp, Timescale: timescale, Payload: payload}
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
func (t *track) pick(samples []found, from, to time.Duration, b *budget) (p piece, err error) {
	var open *block // has the sample before; nil = that was left out
	for _, s := range samples[:t.needed(samples, to)] {
		if !t.takes(s.Sample, from, p.samples == 0) {
			open = nil
			continue
		}
		if p.samples == 0 {
			p.time = t.scale.Time(s.DTS)
		}
		if !t.init.Video {
			before := p.samples
			if err := t.fill(&p, s.DTS, b); err != nil {
				return p, err
			} else if p.samples > before {
				open = nil
			}
			placed := t.filler.Place(cmaf.Sample{DTS: s.DTS, Duration: s.Duration, Payload: s.head[:min(s.size, len(s.head))]})
			s.Duration = placed.Duration // it keeps its time, for players that go by that
		}
		if open == nil || !open.extend(s) {
			open = &block{init: t.in.init, timescale: t.in.source.Info.Timescale, frames: s.frame, skip: s.index, at: p.size}
			p.blocks = append(p.blocks, open)
		}
		if t.joined && t.init.Video && len(t.samples) == t.earlier {
			open.spliced = true
			breakLink(t.in.init, s.Payload)
		}
		open.count, open.size, open.kept = open.count+1, open.size+int64(s.size), append(open.kept, s.Payload...)
		p.samples, p.size = p.samples+1, p.size+int64(s.size)
		t.add(s)
	}
	return p, nil
}

// fill adds a block of silence to a piece, if audio is missing before a time. Browsers lay the samples of a file end to end.
func (t *track) fill(p *piece, until int64, b *budget) error {
	var kept []byte
	samples, _ := t.filler.Fill(until) // a hole that stays is in the timestamps
	for s := range samples {
		if len(t.samples) > MaxSamples {
			return ErrTooLong
		}
		if err := b.add(sampleCost + 2*len(s.Payload)); err != nil {
			return err
		}
		kept, p.samples = append(kept, s.Payload...), p.samples+1
		t.add(found{Sample: s, size: len(s.Payload)})
	}
	if size := int64(len(kept)); size > 0 {
		p.blocks, p.size = append(p.blocks, &block{at: p.size, size: size, kept: kept}), p.size+size
		t.silence += cap(kept)
	}
	return nil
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
	if t.joined && t.scale.Time(s.PTS) < from-2*time.Millisecond { // timestamps may be rounded to milliseconds
		return false // audio from before the seam, or a frame of an open group that refers to the group before
	}
	if t.init.Video {
		return s.Key || !first || len(t.samples) > t.earlier
	}
	overlaps := len(t.samples) > 0 && s.DTS <= t.samples[len(t.samples)-1].DTS
	return !overlaps && t.scale.Time(s.DTS+int64(s.Duration)) > from-preRoll
}

// add appends a sample. Decode times have to rise, by no more than a duration can say; a gap lengthens the sample before it.
func (t *track) add(s found) {
	dts := s.DTS
	if n := len(t.samples); n > 0 {
		dts = min(max(dts, t.samples[n-1].DTS+1), t.samples[n-1].DTS+math.MaxInt32)
	}
	if t.joined && t.init.Video && dts > s.DTS && dts <= s.PTS { // an encoder with more B-frames decodes earlier than the one before
		s.DTS = dts
	}
	offset := int32(min(max(s.PTS-s.DTS, math.MinInt32), math.MaxInt32))
	t.samples = append(t.samples, cmaf.ListedSample{DTS: dts, Offset: offset, Size: uint32(s.size), Key: s.Key})
	t.lastDuration = max(s.Duration, 1)
}

// presented returns the time from the first sample that is shown to the end of the last.
func (t *track) presented() (start, end time.Duration) {
	if len(t.samples) == 0 {
		return 0, math.MinInt64
	}
	first, last := t.samples[0].DTS+int64(t.samples[0].Offset), int64(math.MinInt64)
	for _, s := range t.samples {
		last = max(last, s.DTS+int64(s.Offset))
	}
	return t.scale.Time(first), t.scale.Time(last + int64(t.lastDuration))
}
