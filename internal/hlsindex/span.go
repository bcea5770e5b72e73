package hlsindex

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/cmaf"
)

// Frame describes a frame of a media track. Its times are in units of the track's timescale.
type Frame struct {
	Group    uint64
	Index    int   // in the group
	DTS, PTS int64 // of the first sample
	Last     int64 // DTS of the last sample
	End      int64 // of the last sample, as the frame says; video can only guess
	Samples  int
	Size     int
}

// millis returns the PTS for a record. The bounds keep a wild offset from overflowing.
func (f Frame) millis(timescale uint32) int64 {
	return Time(max(min(f.PTS, f.DTS+Units(time.Minute, timescale)), 0), timescale).Milliseconds()
}

// Describe returns the Frame of size bytes that has these samples, at least one.
func Describe(group uint64, index, size int, samples []cmaf.Sample) Frame {
	first, last := samples[0], samples[len(samples)-1]
	return Frame{group, index, first.DTS, first.PTS, last.DTS, last.DTS + int64(last.Duration), len(samples), size}
}

const (
	// A segment is cut within a group when it would exceed the target duration by cutSlack. It never exceeds it by maxOverrun,
	// since its duration has to round to the target (RFC 8216bis, section 4.4.3.1).
	cutSlack, maxOverrun = 250 * time.Millisecond, 490 * time.Millisecond
	// maxDropout is the longest time without audio that the packet before it is stretched over.
	maxDropout = 100 * time.Millisecond
)

// Span follows the frames of an open segment, and says which one begins the next. The author cuts by it. Servers use it as well,
// because a frame may arrive before its record: they hold such a frame back instead of putting it into a part.
type Span struct {
	Summary // so far, without End

	field Field
	video bool
	first *Record
	last  Frame
}

// NewSpan begins the segment of a record.
func NewSpan(field Field, video bool, r *Record) *Span {
	return &Span{field: field, video: video, first: r}
}

// Add takes the next frame of the segment.
func (s *Span) Add(f Frame) {
	s.Frames++
	s.Bytes += int64(f.Size)
	f.Last = max(f.Last, s.last.Last)
	s.last = f
}

// EndsAt reports whether a frame does not belong to the segment any more.
func (s *Span) EndsAt(f Frame) bool {
	switch {
	case s.Frames == 0:
		return false
	case s.hole(f) || s.skips(f) || s.Frames == MaxFrames || s.Bytes+int64(f.Size) > MaxBytes:
		return true
	case f.Index == 0 && (s.first.Frame > 0 || s.time(f.DTS-s.first.DTS).Milliseconds() >= s.field.Shortest):
		return true
	}
	return s.time(f.End-s.first.DTS) > s.field.Target()+cutSlack
}

// skips reports whether frames or groups are missing before f.
func (s *Span) skips(f Frame) bool {
	return (f.Group != s.last.Group || f.Index != s.last.Index+1) && (f.Group != s.last.Group+1 || f.Index != 0)
}

// hole reports whether there is time without media before f. Video may stand still for a while, unless groups are missing.
func (s *Span) hole(f Frame) bool {
	limit := maxDropout
	if s.video && !s.skips(f) {
		limit = s.field.Target()
	}
	return s.time(f.DTS-s.last.End) > limit
}

// end returns where the segment ends if its last sample lasts until a time.
func (s *Span) end(until int64) int64 {
	longest := s.first.DTS + Units(s.field.Target()+maxOverrun, s.first.Timescale)
	return max(min(until, longest), s.last.Last+1, s.first.DTS+1)
}

func (s *Span) time(units int64) time.Duration { return Time(units, s.first.Timescale) }
