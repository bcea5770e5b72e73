// Package hlsindex writes and reads the tracks that list the HLS segments of a broadcast.
//
// A server that joins late cannot know sequence numbers, past discontinuities or the target duration. So one [Author] decides them,
// and all servers follow its index. The format is that of "HLS Records" in draft-lcurley-moq-hang-04, with further fields;
// docs/reference/hls.md describes them.
package hlsindex

import (
	"cmp"
	"errors"
	"time"
)

// FirstSequence is the number of the first segment of a playlist, except in indexes of 0.3.0, which begin at 0. hls.js 1.7 forgets
// which parts of a segment 0 it has loaded (detectEvictedFragments takes 0 for none). It loads them again, and then freezes.
const FirstSequence = 1

// Record is the start of a segment. The segment is complete when the next record is known.
type Record struct {
	Sequence uint64 `json:"sequence"`
	Group    uint64 `json:"group"`
	PTS      int64  `json:"pts"` // of the first frame, in ms
	// Duration is 0 in a record without media: a gap, or the end.
	Duration *int64 `json:"duration,omitempty"`

	// The draft does not have the other fields.

	Track     string `json:"track"`            // has the segment's frames
	Frame     int    `json:"frame,omitempty"`  // index of the first frame in Group
	Sample    int    `json:"sample,omitempty"` // index of the first sample in that frame
	Timescale uint32 `json:"timescale"`
	DTS       int64  `json:"dts"`  // where the segment begins, in units of Timescale
	Date      int64  `json:"date"` // of the segment's start as it is shown, in Unix ms
	// Discontinuity counts the discontinuities up to this segment.
	Discontinuity uint64 `json:"discontinuity,omitempty"`
	// Restarted says that timestamps have gone back before this segment, so that PTS does not tell its place in the run.
	Restarted bool     `json:"restarted,omitempty"`
	Deferred  Deferral `json:"deferred,omitzero"`
	// Init is the track's init segment. On the wire it is left out if it is that of the record before in the same group.
	Init     []byte  `json:"init,omitempty"`
	Previous Summary `json:"previous,omitzero"`
	End      bool    `json:"end,omitempty"` // no record follows, and this one is no segment
}

// Summary describes a complete segment. With it a server can tell whether it has the frames that the author had.
type Summary struct {
	End    int64 `json:"end"` // in the segment's own timescale
	Frames int   `json:"frames,omitempty"`
	Bytes  int64 `json:"bytes,omitempty"` // of the frames
	// Cut says that a takeover has ended the segment. Its own run may yet complete it with more frames.
	Cut    bool      `json:"cut,omitempty"`
	Groups GroupList `json:"groups,omitempty"`
}

// Valid reports whether a segment is within the limits.
func (s Summary) Valid() bool {
	return s.Frames >= 0 && s.Frames <= MaxFrames && s.Bytes >= 0 && s.Bytes <= MaxBytes && len(s.Groups) <= maxGroupList
}

// Start returns the decode time at which the segment begins.
func (r *Record) Start() time.Duration { return Time(r.DTS, r.Timescale) }

// BeginsGroup reports whether the segment begins with a group, and so with a key frame.
func (r *Record) BeginsGroup() bool { return r.Frame == 0 && r.Sample == 0 }

// Gap reports whether the record has no media.
func (r *Record) Gap() bool { return r.Duration != nil && *r.Duration == 0 }

// Begins reports whether a frame at the record's place is the one that the author saw there.
func (r *Record) Begins(f Frame) bool { return r.PTS == r.Deferred.frame(f).millis(r.Timescale) }

// Compare tells whether the record's place in its track is before (-1), at (0) or after (+1) a frame.
func (r *Record) Compare(f Frame) int {
	return cmp.Or(cmp.Compare(r.Group, f.Group), cmp.Compare(r.Frame, f.Index), cmp.Compare(r.Sample, f.Sample))
}

// Reaches reports whether a frame of the segment's track lies at or beyond the place of the next record, which may be nil.
func (r *Record) Reaches(next *Record, f Frame) bool {
	return r.leadsTo(next) && next.Compare(f) <= 0
}

// Length returns the duration of the segment, given the record that follows it.
func (r *Record) Length(next *Record) time.Duration {
	return Time(next.Previous.End-r.DTS, r.Timescale)
}

// Limits of what is accepted from others.
const (
	maxNumber  = 1<<53 - 1 // of JSON
	maxSeconds = 1 << 32   // of a timestamp; Unix time fits
	maxInit    = 256 << 10

	// MaxFrames and MaxBytes bound a segment.
	MaxFrames, MaxBytes = 8192, 64 << 20
)

func validTime(units int64, timescale uint32) bool {
	return timescale > 0 && units >= 0 && units <= maxNumber && units/int64(timescale) < maxSeconds
}

// maxTime is the latest time that an author accepts in a timescale. It leaves room for a segment and a gap to end.
func maxTime(timescale uint32) time.Duration {
	return time.Duration(min(maxNumber/int64(timescale), maxSeconds))*time.Second - time.Minute
}

func (r *Record) check() error {
	switch {
	case r.Sequence > maxNumber || r.Group > maxGroup || r.Frame < 0 || r.Frame > MaxFrames || r.Sample < 0 || r.Discontinuity > maxNumber:
		return errors.New("a number is out of range")
	case !validTime(r.DTS, r.Timescale) || r.Date < 0 || r.Date/1000 >= maxSeconds,
		!validTime(r.Deferred.From, r.Timescale) || !validTime(r.Deferred.By, r.Timescale):
		return errors.New("a time is out of range")
	case r.Track == "" || len(r.Init) == 0 || len(r.Init) > maxInit:
		return errors.New("no track or no init segment")
	case !r.Previous.Valid():
		return errors.New("the previous segment is too large")
	}
	return nil
}

// follows checks that r can come after another record.
func (r *Record) follows(before *Record) error {
	switch {
	case before.End:
		return errors.New("a record after the end")
	case !validTime(r.Previous.End, before.Timescale) || r.Previous.End <= before.DTS || before.Length(r) > time.Minute:
		return errors.New("the previous segment has no valid duration")
	case r.Discontinuity < before.Discontinuity:
		return errors.New("the count of discontinuities goes back")
	}
	return nil
}

// Time converts units of a timescale.
func Time(units int64, timescale uint32) time.Duration {
	scale := int64(timescale)
	return time.Duration(units/scale)*time.Second + time.Duration(units%scale*int64(time.Second)/scale)
}

// Units converts a duration to a timescale, rounding down.
func Units(d time.Duration, timescale uint32) int64 {
	scale := int64(timescale)
	return int64(d/time.Second)*scale + int64(d%time.Second)*scale/int64(time.Second)
}
