package playlist

import (
	"regexp"
	"strconv"
)

// File names a segment within the folder of its run and rendition. The name says everything that its bytes depend on, so they are
// the same on every server and in every playlist:
//
//	[ENCODING_]SEQUENCE[tTHROUGH][cFRAMES][kKEPT][zFROM-TO][sSHIFT][d][.PART].m4s
type File struct {
	// Encoding identifies the track of a transcoder, since no two workers make the same bytes; 0 = it is not transcoded.
	Encoding uint64
	Sequence uint64 // in the run's index
	// Through is the last of the following segments that are joined to it; 0 = none is.
	Through uint64
	// Frames is how many frames the last of them has, if a takeover has cut it short; 0 = it is whole.
	Frames int
	// Kept is how many frames a transcoder has brought, if it stopped within the segment; 0 = all.
	Kept int
	// Silence, unless it is zero, replaces the media: it is the start and the end in the timescale of the segment.
	Silence [2]int64
	// Shift is added to the timestamps, in ms.
	Shift int64
	// DecodeLate has decoding begin when the first frame is shown; see [Segment.AfterDiscontinuity].
	DecodeLate bool
}

// Silent reports whether the file is generated silence.
func (f File) Silent() bool { return f.Silence != [2]int64{} }

// Append writes the name of the segment, or of one of its parts if part is not negative.
func (f File) Append(b []byte, part int) []byte {
	if f.Encoding != 0 {
		b = append(strconv.AppendUint(b, f.Encoding, 36), '_')
	}
	b = strconv.AppendUint(b, f.Sequence, 10)
	add := func(wanted bool, mark byte, n int64) {
		if wanted {
			b = strconv.AppendInt(append(b, mark), n, 10)
		}
	}
	add(f.Through > f.Sequence, 't', int64(f.Through))
	add(f.Frames > 0, 'c', int64(f.Frames))
	add(f.Kept > 0, 'k', int64(f.Kept))
	add(f.Silent(), 'z', f.Silence[0])
	add(f.Silent(), '-', f.Silence[1])
	add(f.Shift != 0, 's', f.Shift)
	if f.DecodeLate {
		b = append(b, 'd')
	}
	add(part >= 0, '.', int64(part))
	return append(b, ".m4s"...)
}

var fileName = regexp.MustCompile(`^(?:([0-9a-z]+)_)?(\d+)(?:t(\d+))?(?:c(\d+))?(?:k(\d+))?(?:z(\d+)-(\d+))?(?:s(-?\d+))?(d)?(?:\.(\d+))?\.m4s$`)

// ParseFile undoes Append, and accepts no other spelling. part is -1 for a whole segment.
func ParseFile(name string) (f File, part int, ok bool) {
	m := fileName.FindStringSubmatch(name)
	if m == nil {
		return f, 0, false
	}
	number := func(i, bits int) int64 {
		n, _ := strconv.ParseInt(m[i], 10, bits) // 0 if it is absent; one that is too large fails the comparison below
		return n
	}
	f = File{
		Sequence: uint64(number(2, 54)), Through: uint64(number(3, 54)), Frames: int(number(4, 32)), Kept: int(number(5, 32)),
		Silence: [2]int64{number(6, 54), number(7, 54)}, Shift: number(8, 44), DecodeLate: m[9] != "",
	}
	f.Encoding, _ = strconv.ParseUint(m[1], 36, 64) // as above
	if part = int(number(10, 31)); m[10] == "" {
		part = -1
	}
	return f, part, string(f.Append(make([]byte, 0, 64), part)) == name
}
