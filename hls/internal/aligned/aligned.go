// Package aligned cuts a transcoded track at the segment boundaries of its source.
//
// A transcoder writes no index: it encodes only while somebody watches. Its segments take the numbers, dates, discontinuities and
// decode times of the source's, so players can switch between the two. A file's name says everything else that its bytes depend on.
package aligned

import (
	"hash/fnv"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// aacFrame is the duration of a frame of AAC-LC, whose timescale is its sample rate. Audio frames and segments are moved onto a
// grid of it, so that silence and the frames of any worker follow each other without a hole.
const aacFrame = 1024

// Describe returns the segment of a transcoded track for one of its source, without parts, map and rendition.
func Describe(source playlist.Segment, t hlsindex.Track) playlist.Segment {
	r := *source.Record
	r.Track, r.Init, r.Timescale, r.Deferred = t.Name, t.Init, t.Timescale, hlsindex.Deferral{}
	convert := func(units int64) int64 { return units }
	if t.Video {
		r.Timescale = source.Timescale
	} else {
		convert = func(units int64) int64 {
			// The first frame after rounding must not begin before the source's segment, or it could be in an earlier group.
			from, to := int64(source.Timescale), int64(t.Timescale)
			return (units/from*to + units%from*to/from + aacFrame/2 + aacFrame - 1) / aacFrame * aacFrame
		}
		r.DTS = convert(source.DTS)
		r.Date += (r.Start() - source.Start()).Round(time.Millisecond).Milliseconds()
	}
	s := playlist.Segment{Record: &r, Folder: source.Folder, File: source.File, HasSilence: !t.Video}
	s.File.Silence, s.File.Encoding = [2]int64{}, encoding([]byte(t.Name))
	if source.Next != nil {
		s.Next = &hlsindex.Record{Previous: hlsindex.Summary{End: max(convert(source.Next.Previous.End), r.DTS+1)}}
		s.Duration = r.Length(s.Next)
	}
	return s
}

// Lost returns a complete segment as a gap, or as silence. Its name does not depend on the worker.
func Lost(s playlist.Segment) playlist.Segment {
	s.Parts, s.File.Kept, s.File.Encoding = nil, 0, encoding(s.Init)
	return s.Lost()
}

func encoding(name []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(name) // it cannot fail
	return max(h.Sum64(), 1)
}

// StandIn returns a video segment of the source to list where nothing was transcoded; ok is false if the codecs differ. That is
// better than a gap, at which Chromium's own player and GStreamer stop. Timestamps continue, so it needs its map but no
// discontinuity (RFC 8216bis, section 4.4.4.3). Its files stay those of the source.
func StandIn(source playlist.Segment, transcoded *cmaf.Init) (_ playlist.Segment, ok bool) {
	init, err := cmaf.ParseInit(source.Init)
	if err != nil || source.Missing || init.Format() != transcoded.Format() {
		return source, false
	}
	source.Parts = slices.Clone(source.Parts)
	for i := range source.Parts {
		source.Parts[i].Data = []byte{} // nil would be a gap
	}
	return source, true
}
