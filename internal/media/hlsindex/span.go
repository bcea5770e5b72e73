package hlsindex

import (
	"iter"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Frame describes a frame of a media track, or a piece of a long one. Its times are in units of the track's timescale.
type Frame struct {
	Group    uint64
	Index    int   // in the group
	Sample   int   // index of the first sample in the frame; 0 unless it is a later piece
	DTS, PTS int64 // of the first sample
	Last     int64 // DTS of the last sample
	End      int64 // of the last sample, as the frame says; video can only guess
	Samples  int
	Size     int
	// Unused is how many numbers directly below Group are known to be unused, if the frame begins that.
	Unused uint64
}

// millis returns the PTS for a record. The bounds keep a wild offset from overflowing.
func (f Frame) millis(timescale uint32) int64 {
	return Time(max(min(f.PTS, f.DTS+Units(time.Minute, timescale)), 0), timescale).Milliseconds()
}

// BeginsGroup reports whether nothing comes before f in its group.
func (f Frame) BeginsGroup() bool { return f.Index == 0 && f.Sample == 0 }

// valid reports whether records can describe the frame, and a segment can hold it.
func (f Frame) valid(timescale uint32) bool {
	return 0 <= f.DTS && f.DTS <= f.Last && f.Last <= f.End && f.End <= Units(maxTime(timescale), timescale) &&
		f.Last-f.DTS <= Units(maxPiece, timescale) && f.Group < maxGroup && f.Index <= MaxFrames && f.Size <= MaxBytes
}

// A frame is split into at most maxPieces that last at most maxPiece, or have one sample. The last one takes what remains.
const maxPiece, maxPieces = time.Second, 128

// Pieces yields a frame of size bytes in pieces between which a segment can begin, each with its samples. Most frames are one
// piece, but some publishers send a whole group as one. Authors and servers count the same pieces.
func Pieces(group uint64, index, size int, timescale uint32, samples []cmaf.Sample) iter.Seq2[Frame, []cmaf.Sample] {
	return func(yield func(Frame, []cmaf.Sample) bool) {
		longest := Units(maxPiece, timescale)
		for pieces, from, rest := 1, 0, size; from < len(samples); pieces++ {
			first, to, bytes := samples[from], from+1, len(samples[from].Payload)
			for ; to < len(samples); to++ {
				s := samples[to]
				if pieces < maxPieces && (s.DTS < samples[to-1].DTS || s.DTS+int64(s.Duration)-first.DTS > longest) {
					break
				}
				bytes += len(s.Payload)
			}
			if to == len(samples) { // with the boxes around the samples
				bytes = rest
			}
			last := samples[to-1]
			if !yield(Frame{group, index, from, first.DTS, first.PTS, last.DTS, last.DTS + int64(last.Duration), to - from, bytes, 0}, samples[from:to]) {
				return
			}
			from, rest = to, rest-bytes
		}
	}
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
	Summary // so far, without End and Groups

	field  Field
	video  bool
	first  *Record
	last   Frame
	groups []byte // the GroupList so far, without its first number
	leaps  bool   // their numbers are not consecutive
}

// NewSpan begins the segment of a record.
func NewSpan(field Field, video bool, r *Record) *Span {
	return &Span{field: field, video: video, first: r}
}

// Add takes the next frame of the segment.
func (s *Span) Add(f Frame) {
	f = s.first.Deferred.frame(f)
	if s.Frames > 0 && f.Group > s.last.Group {
		s.groups = strconv.AppendUint(append(s.groups, ' '), f.Group-s.last.Group, 10)
		s.leaps = s.leaps || f.Group > s.last.Group+1
	}
	s.Frames++
	s.Bytes += int64(f.Size)
	f.Last, f.End = max(f.Last, s.last.Last), min(f.End, s.longest())
	s.last = f
}

// Cut describes the segment if a takeover ends it after the frames so far.
func (s *Span) Cut() Summary {
	return Summary{End: s.end(s.last.End), Frames: s.Frames, Bytes: s.Bytes, Cut: true, Groups: s.list(false)}
}

// list returns the groups so far. If their numbers are consecutive it does so only for a sparse track, whose readers must not try
// the next number.
func (s *Span) list(sparse bool) GroupList {
	if !s.leaps && !sparse || len(s.groups) >= maxGroupList {
		return ""
	}
	return "0" + GroupList(s.groups)
}

// MayEndAt reports whether a frame may begin the next segment. Only the next record tells for certain.
func (s *Span) MayEndAt(f Frame) bool {
	f = s.first.Deferred.frame(f)
	return s.endsAt(f) || s.video && s.Frames > 0 && straddles(f, s.time(s.last.DTS), s.first.Timescale)
}

// endsAt reports whether a frame does not belong to the segment any more.
func (s *Span) endsAt(f Frame) bool {
	switch {
	case s.Frames == 0:
		return false
	case s.hole(f) || s.skips(f) || s.goesBack(f) || s.Frames == MaxFrames || s.Bytes+int64(f.Size) > MaxBytes:
		return true
	case f.BeginsGroup() && (s.leaps || f.Unused > 0) && len(s.groups)+maxStep >= maxGroupList:
		return true
	case f.BeginsGroup() && (s.first.Frame > 0 || s.first.Sample > 0 || s.time(f.DTS-s.first.DTS).Milliseconds() >= s.field.Shortest):
		return true
	}
	return !s.fits(s.first.DTS, max(f.End, f.Last+1))
}

// fits reports whether a segment may last from one time to another.
func (s *Span) fits(from, to int64) bool { return s.time(to-from) <= s.field.Target()+cutSlack }

func (s *Span) goesBack(f Frame) bool {
	return s.time(max(s.last.Last, s.first.DTS)-f.DTS) > maxStepBack
}

// skips reports whether frames or groups are missing before f.
func (s *Span) skips(f Frame) bool {
	if f.Sample > 0 {
		return f.Group != s.last.Group || f.Index != s.last.Index || f.Sample != s.last.Sample+s.last.Samples
	}
	return (f.Group != s.last.Group || f.Index != s.last.Index+1) && (f.Group-f.Unused != s.last.Group+1 || f.Index != 0)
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
	return max(min(until, s.longest()), s.last.Last+1, s.first.DTS+1)
}

// longest returns where the segment ends at the latest.
func (s *Span) longest() int64 {
	return s.first.DTS + Units(s.field.Target()+maxOverrun, s.first.Timescale)
}

func (s *Span) time(units int64) time.Duration { return Time(units, s.first.Timescale) }
