package media

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"

	"github.com/moqmesh/moqmesh/internal/media/silence"
)

// slot is a track of the MP4. It keeps its ID, kind and timescale whichever track of the broadcast fills it, as ffmpeg goes by
// the first moov.
type slot struct {
	first, now *Track // in the first moov and in the last
	name       string // of the track that has filled it last
	next       int64  // least DTS
	filler     silence.Filler
	filled     *Track // whose format the filler has
}

// units converts a time of a track.
func (s *slot) units(of *recorded, n int64) int64 {
	from, to := int64(of.Timescale), int64(s.first.Timescale)
	return n/from*to + int64(math.Round(float64(n%from)*float64(to)/float64(from)))
}

// head is the ftyp and moov at the start of a file, with the free space behind them.
type head struct {
	file   io.WriterAt // nil = it cannot be written again
	offset int64
	size   int
}

// headRoom is the free space: enough for a dozen tracks.
const headRoom = 8 << 10

// assignSlots finds a track of the MP4 for each of the broadcast, and writes the moov that they need.
func (r *Recorder) assignSlots() error {
	first, differs := len(r.slots) == 0, false
	fill := func(fits func(*recorded, *slot) bool) {
		for _, t := range r.tracks {
			for _, s := range r.slots {
				if t.slot == nil && t.Video == s.first.Video && fits(t, s) && !slices.ContainsFunc(r.tracks, func(t *recorded) bool { return t.slot == s }) {
					differs = differs || !bytes.Equal(t.Init, s.now.Init)
					t.slot, s.now, s.name = s, t.Track, t.name
				}
			}
		}
	}
	fill(func(t *recorded, s *slot) bool { return t.name == s.name && bytes.Equal(t.Init, s.now.Init) })
	fill(func(t *recorded, s *slot) bool { return bytes.Equal(t.Init, s.now.Init) })
	fill(func(t *recorded, s *slot) bool { return t.name == s.name && family(t.Track) == family(s.first) })
	fill(func(t *recorded, s *slot) bool { return family(t.Track) == family(s.first) })
	for _, t := range r.tracks {
		if t.slot != nil || len(r.slots) == MaxTracks {
			continue
		}
		s := &slot{first: t.Track, now: t.Track, name: t.name}
		if r.slots = append(r.slots, s); first || r.rewriteHead() {
			t.slot, differs = s, differs || r.changed
		} else {
			r.slots = r.slots[:len(r.slots)-1]
		}
	}
	fill(func(*recorded, *slot) bool { return true })
	for _, t := range r.tracks {
		if t.slot == nil {
			r.unsaid = append(r.unsaid, Warning{
				WarnTrack, fmt.Sprintf("track %q began after the recording, whose head cannot be changed any more", t.name),
				"record to a file and not to a pipe, or start the recording anew",
			})
		}
	}
	switch {
	case first && len(r.slots) > 0:
		return r.writeHead()
	case differs:
		r.changed = true
		_, err := r.w.Write(r.moov(func(s *slot) *Track { return s.now }))
		return err
	}
	return nil
}

// family is a codec without its profile and level.
func family(t *Track) string {
	name, _, _ := strings.Cut(t.Codec, ".")
	return name
}

func (r *Recorder) moov(track func(*slot) *Track) []byte {
	headers := make([]cmaf.TrackHeader, len(r.slots))
	for i, s := range r.slots {
		headers[i] = track(s).header
		headers[i].ID, headers[i].Timescale = uint32(i+1), s.first.Timescale
	}
	return cmaf.Recorded.Segment(headers...)
}

func (r *Recorder) writeHead() error {
	b := r.moov(func(s *slot) *Track { return s.first })
	if file, ok := r.w.(interface {
		io.WriterAt
		io.Seeker
	}); ok {
		if offset, err := file.Seek(0, io.SeekCurrent); err == nil { // no pipe
			b = append(b, box("free", make([]byte, headRoom))...)
			r.head = head{file, offset, len(b)}
		}
	}
	_, err := r.w.Write(b)
	return err
}

// rewriteHead puts all slots into the first moov, if it can. A file that was opened to append refuses that.
func (r *Recorder) rewriteHead() bool {
	b := r.moov(func(s *slot) *Track { return s.first })
	free := r.head.size - len(b) - len(box("free"))
	if free < 0 {
		return false
	}
	_, err := r.head.file.WriteAt(append(b, box("free", make([]byte, free))...), r.head.offset)
	return err == nil
}
