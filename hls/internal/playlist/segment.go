package playlist

import (
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Folder has the files of a rendition of a run.
type Folder struct{ Run, Rendition string }

// Segment is a segment as it is listed. Its record has the numbers of the playlist.
type Segment struct {
	*hlsindex.Record
	Next       *hlsindex.Record // nil while it is open
	Folder     Folder
	File       File
	Map        string // the file of its init segment
	Duration   time.Duration
	Missing    bool         // it is listed as a gap
	HasSilence bool         // it is audio, and silence can stand in for it
	Parts      []parts.Part // nil in a recording
	Completed  time.Time    // when this server added it to a live playlist
}

// Until returns the segment once the record after it is known.
func (s Segment) Until(next *hlsindex.Record) Segment {
	s.Next, s.Duration, s.Missing = next, s.Length(next), false
	s.File = File{Sequence: s.File.Sequence, Shift: s.File.Shift, DecodeLate: s.File.DecodeLate}
	if s.Gap() || next.Previous.Frames == 0 {
		return s.Lost()
	}
	if next.Previous.Cut {
		s.File.Frames = next.Previous.Frames
	}
	return s
}

// AfterDiscontinuity returns a video segment as it is listed first after a discontinuity. hls.js 1.7 places its first decode time
// where the presentation of the previous one ends (PassThroughRemuxer). With B-frames that leaves a hole between the two, in which
// playback can stall for good, so such a segment is decoded late.
func (s Segment) AfterDiscontinuity() Segment {
	s.File.DecodeLate = s.PTS > s.Start().Milliseconds()
	return s
}

// Lost returns a complete segment without its media. Audio becomes silence, because players stop or quit at a gap in it.
func (s Segment) Lost() Segment {
	if s.Missing = !s.HasSilence; s.HasSilence {
		s.File.Frames, s.File.Silence = 0, [2]int64{s.DTS, s.Next.Previous.End}
	}
	return s
}

// SilentParts returns the parts of a segment whose file is silence, for the index field of its run; nil = there are none.
func (s Segment) SilentParts(field hlsindex.Field) []parts.Part {
	return parts.Silence(s.Own(), s.File.Silence[0], s.File.Silence[1], field.PartTarget())
}

// Own returns the record with the number that it has in the index of its run.
func (s Segment) Own() *hlsindex.Record {
	own := *s.Record
	own.Sequence = s.File.Sequence
	return &own
}

// FileOf returns the file of a part, or that of the segment if part is negative. A takeover does not rename the parts before it.
func (s Segment) FileOf(part int) File {
	if part >= 0 && (part >= len(s.Parts) || !s.Parts[part].Trailing) {
		s.File.Frames, s.File.Kept = 0, 0
	}
	return s.File
}
