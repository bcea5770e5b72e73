package aligned

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Source is a segment of the source, as far as it is known.
type Source struct {
	playlist.Segment
	// Reached is the decode time of the last frame that is known to be in it, while it is open; -1 = none is.
	Reached int64
}

// Verdict is what a Cutter has done with a frame.
type Verdict int

// After Complete and Broken, a Cutter wants no more frames.
const (
	Consumed Verdict = iota // it is in the segment, or precedes it
	Wait                    // offer it again when more is known of the source
	Complete                // it follows the segment
	Broken                  // frames before it are missing, or it does not fit the source
)

// Cutter makes one segment. Its parts do not depend on when the frames and the source's index arrive.
type Cutter struct {
	Bytes int64 // of the frames in it

	source     playlist.Segment // as it was at the start
	track      hlsindex.Track
	builder    *parts.Builder
	parameters []byte
	frames     int
	lead       int64 // by which video is decoded before it is shown, as the source is
	end        int64 // of the last frame, in decode time
	last       int64 // the latest decode time of a frame
	complete   bool
}

// NewCutter begins a segment. Offer it the track's frames from the start of the source's group.
func NewCutter(source playlist.Segment, t hlsindex.Track, init *cmaf.Init, partTarget time.Duration) *Cutter {
	own := Describe(source, t).Own()
	return &Cutter{
		source: source, track: t, builder: parts.NewBuilder(init, own, partTarget),
		parameters: parameterSets(init.EntryBox("avcC")), end: own.DTS,
	}
}

// Parts returns those that are complete.
func (c *Cutter) Parts() []parts.Part { return c.builder.Parts }

// Outdated reports whether a takeover has withdrawn frames of the source that the cutter has taken: the segment was cut
// before them, or has been replaced by one of another run. A new cutter must make it then.
func (c *Cutter) Outdated(source playlist.Segment) bool {
	if source.Folder != c.source.Folder || source.File.Sequence != c.source.File.Sequence {
		return true
	}
	cut := source.Next != nil && source.Next.Previous.Cut
	return cut && c.source.Next == nil && c.frames > 0 && c.last >= Describe(source, c.track).Next.Previous.End
}

// Offer takes the next frame, which must have one sample.
func (c *Cutter) Offer(source Source, f hlsindex.Frame, samples []cmaf.Sample) (v Verdict) {
	switch {
	case len(samples) != 1 || c.frames == hlsindex.MaxFrames || c.Bytes+int64(f.Size) > hlsindex.MaxBytes:
		v = Broken
	case c.track.Video:
		v = c.offerVideo(source, f, samples[0])
	default:
		v = c.offerAudio(source, samples[0])
	}
	c.complete = v == Complete
	return v
}

func (c *Cutter) offerAudio(source Source, s cmaf.Sample) Verdict {
	s.DTS = (s.DTS + aacFrame/2) / aacFrame * aacFrame
	switch {
	case c.frames == 0 && s.DTS < c.end:
		return Consumed
	case source.Next == nil && hlsindex.Time(c.end, c.track.Timescale) > hlsindex.Time(source.Reached, source.Timescale):
		return Wait
	case source.Next != nil && c.end >= Describe(source.Segment, c.track).Next.Previous.End:
		return Complete
	case s.DTS != c.end || s.Duration != aacFrame:
		return Broken
	}
	return c.add(s)
}

func (c *Cutter) offerVideo(source Source, f hlsindex.Frame, s cmaf.Sample) Verdict {
	f.PTS = source.Deferred.Apply(f.PTS)
	switch {
	case c.frames == 0 && precedes(f, source.Record):
		return Consumed
	case c.frames == 0 && (f.Group != source.Group || source.BeginsGroup() && !source.Begins(f)):
		return Broken
	case c.frames == 0:
		c.lead = f.PTS - source.DTS
	case source.Next == nil && (f.PTS > source.Reached || f.BeginsGroup()):
		return Wait
	case source.Next != nil && c.follows(f, source):
		return Complete
	}
	if s.PTS, s.DTS = f.PTS, f.PTS-max(c.lead, 0); source.Next != nil && s.DTS >= source.Next.Previous.End {
		s.DTS = 0 // the frame rate varies; the builder puts it right after the frame before
	}
	if s.Key {
		s.Payload = slices.Concat(c.parameters, s.Payload)
	}
	return c.add(s)
}

// precedes reports whether a video frame comes before a segment. Within a group, the source's nth frame in decoding order
// corresponds to the nth here. If the source's frames have several samples, the time decides.
func precedes(f hlsindex.Frame, r *hlsindex.Record) bool {
	return f.Group < r.Group || f.Group == r.Group && !r.BeginsGroup() && (f.Index < r.Frame || f.PTS < r.DTS)
}

// follows reports whether a video frame comes after a complete segment.
func (c *Cutter) follows(f hlsindex.Frame, source Source) bool {
	next, end := source.Next, source.Next.Previous.End
	if next.Track == source.Track && next.DTS == end && (next.End || !next.Gap()) && !next.Previous.Cut {
		f.PTS = next.Deferred.Apply(f.PTS)
		return !precedes(f, next)
	}
	return f.PTS-max(c.lead, 0) >= end || f.BeginsGroup() && f.PTS < source.DTS // the latter after timestamps have restarted
}

func (c *Cutter) add(s cmaf.Sample) Verdict {
	c.builder.Add([]cmaf.Sample{s})
	c.last = max(c.last, s.DTS)
	c.frames, c.Bytes, c.end = c.frames+1, c.Bytes+int64(len(s.Payload)), max(c.end, s.DTS+int64(s.Duration))
	return Consumed
}

// Finish returns the segment once that of the source is complete, and how much is missing at its end. The last video frame, or
// silence, fills that time.
func (c *Cutter) Finish(source playlist.Segment) (s playlist.Segment, missing time.Duration) {
	if s = Describe(source, c.track); c.frames == 0 {
		return Lost(s), s.Duration
	}
	listed, end := len(c.builder.Parts), s.Next.Previous.End
	c.builder.Finish(end)
	s.Parts = c.builder.Parts
	for i := listed; i < len(s.Parts); i++ {
		s.Parts[i].Trailing = true
	}
	if !c.complete {
		s.File.Kept, missing = c.frames, hlsindex.Time(max(end-c.end, 0), s.Timescale)
	}
	return s, missing
}
