package media

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// mp4Track is a track of an MP4 as it is read.
type mp4Track struct {
	id        uint32
	video     bool
	timescale uint32
	entries   []*sampleEntry // at least one
	stbl      []byte
	fragments cmaf.Track
	edit      edit
	out       *Stream // nil in a recorder

	started  bool
	audioEnd int64 // of the last audio packet
}

// maxEntries bounds the sample descriptions of a track.
const maxEntries = 16

// movie is the tracks of a moov.
type movie struct {
	tracks  []*mp4Track // video and audio that browsers play
	skipped []error     // why other video and audio is left out
	data    []string    // names subtitles, timecodes and the like
}

func parseMovie(moov []byte) (m movie, err error) {
	movieScale := afterTimes(child(moov, "mvhd"))
	for name, trak := range boxes(moov) {
		if name != "trak" {
			continue
		}
		if len(m.tracks)+len(m.skipped) == MaxTracks {
			return m, errTracks
		}
		hdlr := cmaf.Fields{Rest: child(trak, "mdia", "hdlr")}
		hdlr.Take(8)
		kind, tkhd := string(hdlr.Take(4)), child(trak, "tkhd")
		t := &mp4Track{id: afterTimes(tkhd), video: kind == "vide", timescale: afterTimes(child(trak, "mdia", "mdhd")), stbl: child(trak, "mdia", "minf", "stbl")}
		if kind != "vide" && kind != "soun" {
			m.data = append(m.data[:min(len(m.data), MaxTracks)], fmt.Sprintf("track %d is of the kind %q", t.id, kind))
			continue
		}
		if err := t.describe(tkhd, languageOf(child(trak, "mdia", "mdhd"))); err != nil {
			m.skipped = append(m.skipped, t.fault(err))
			continue
		}
		t.edit = parseEdit(child(trak, "edts", "elst"), movieScale, t.timescale)
		for name, trex := range boxes(child(moov, "mvex")) {
			if f, _, _ := cmaf.FullBox(trex); name == "trex" && f.Uint32() == t.id {
				t.fragments.Defaults = cmaf.Defaults{Description: f.Uint32(), Duration: f.Uint32(), Size: f.Uint32(), Flags: f.Uint32()}
			}
		}
		m.tracks = append(m.tracks, t)
	}
	return m, nil
}

// describe reads the sample descriptions. The first decides whether the track is carried.
func (t *mp4Track) describe(tkhd []byte, language string) error {
	stsd := child(t.stbl, "stsd")
	for name, b := range boxes(stsd[min(8, len(stsd)):]) {
		e := parseEntry(name, b, tkhd, t.timescale, language)
		if e.err == nil && t.video != (e.format != nil) {
			e.err = fmt.Errorf("codec %q is not of the track's kind", name)
		}
		if t.entries = append(t.entries, e); len(t.entries) == maxEntries {
			break
		}
	}
	if len(t.entries) == 0 {
		return errors.New("no sample description")
	}
	return t.entries[0].err
}

// fault names the track in an error.
func (t *mp4Track) fault(err error) error { return fmt.Errorf("track %d: %w", t.id, err) }

func (t *mp4Track) time(units int64) time.Duration {
	return time.Duration(rescale(units, int64(t.timescale), int64(time.Second)))
}

// entry returns a sample description by its number. Like ffmpeg it takes the first for one that is not there.
func (t *mp4Track) entry(number uint32) *sampleEntry {
	if number == 0 || number > uint32(len(t.entries)) {
		number = 1
	}
	return t.entries[number-1]
}

// afterTimes returns the field behind the times of creation and change: the timescale of mvhd and mdhd, the ID of tkhd.
func afterTimes(b []byte) uint32 {
	f, size, _ := cmaf.FullBox(b)
	f.Take(2 * size)
	return f.Uint32()
}

// retime applies the edit list to a sample, and corrects what muxers get wrong. An audio packet goes right behind the one before,
// unless there is a real gap: with frag_every_frame, ffmpeg writes wrong times and durations.
func (t *mp4Track) retime(e *sampleEntry, s *Sample) {
	s.DTS += t.edit.shift
	s.PTS += t.edit.shift
	if t.video {
		return
	}
	duration := int64(s.Duration)
	if e.samples != nil {
		duration = rescale(e.samples(s.Payload), int64(e.track.SampleRate), int64(t.timescale))
	}
	if off := s.DTS - t.audioEnd; t.started && off >= -3*duration && off <= 3*duration {
		s.DTS = t.audioEnd
	}
	s.PTS, s.Duration = s.DTS, uint32(duration)
	t.started, t.audioEnd = true, s.DTS+duration
}

// runs reads a table of counts and values.
type runs struct {
	cmaf.Fields
	left, value uint32
}

func (r *runs) next() uint32 {
	for r.left == 0 && len(r.Rest) > 0 {
		r.left, r.value = r.Uint32(), r.Uint32()
	}
	r.left--
	return r.value
}

// sampleTable walks the tables of an stbl in place, so that a long film takes no more memory than its moov.
type sampleTable struct {
	*mp4Track
	durations, compositions  runs
	keys, chunkRuns, offsets cmaf.Fields
	offsetSize               int
	sizes                    bitFields
	sizeBits                 int
	size                     uint32 // of every sample; 0 = see sizes
	allKeys                  bool
	cut                      cut

	count, number, nextKey uint32 // samples count from 1
	chunk, nextRun         uint32 // and so do chunks
	perChunk, leftInChunk  uint32
	description            uint32
	at, offset             int64 // the time and the place of the next sample
}

func newSampleTable(t *mp4Track) *sampleTable {
	entries := func(name string) cmaf.Fields {
		f := cmaf.Fields{Rest: child(t.stbl, name)}
		f.Take(8) // version, flags and count
		return f
	}
	s := &sampleTable{
		mp4Track: t, durations: runs{Fields: entries("stts")}, compositions: runs{Fields: entries("ctts")},
		keys: entries("stss"), chunkRuns: entries("stsc"), offsets: entries("stco"), offsetSize: 4, sizeBits: 32,
	}
	if s.offsets.Short {
		s.offsets, s.offsetSize = entries("co64"), 8
	}
	s.allKeys = len(s.keys.Rest) == 0
	sizes, _, _ := cmaf.FullBox(child(t.stbl, "stsz"))
	s.size = sizes.Uint32()
	if sizes.Short {
		sizes, _, _ = cmaf.FullBox(child(t.stbl, "stz2"))
		s.sizeBits = int(min(sizes.Uint32()&0xFF, 32))
	}
	s.count = sizes.Uint32()
	s.sizes.b = sizes.Rest
	s.nextKey, s.nextRun = s.keys.Uint32(), s.chunkRuns.Uint32()
	return s
}

// timing goes on to the next sample, and returns all of it but the payload.
func (t *sampleTable) timing() Sample {
	s := Sample{DTS: t.at, PTS: t.at + int64(int32(t.compositions.next())), Duration: t.durations.next(), Key: t.allKeys}
	if t.number++; t.number == t.nextKey {
		s.Key, t.nextKey = true, t.keys.Uint32()
	}
	t.at += int64(s.Duration)
	return s
}

var errTables = errors.New("the sample tables contradict each other")

// next returns the next sample, whose payload it gets from read.
func (t *sampleTable) next(read func(offset, size int64) ([]byte, error)) (s Sample, err error) {
	for t.leftInChunk == 0 && !t.offsets.Short {
		if t.chunk++; t.chunk == t.nextRun {
			t.perChunk, t.description, t.nextRun = t.chunkRuns.Uint32(), t.chunkRuns.Uint32(), t.chunkRuns.Uint32()
		}
		t.offset, t.leftInChunk = int64(t.offsets.Uint(t.offsetSize)), t.perChunk
	}
	size := int64(t.size)
	if size == 0 {
		size = int64(t.sizes.uint(t.sizeBits))
	}
	if t.offsets.Short || t.sizes.short {
		return s, errTables
	}
	s = t.timing()
	s.Payload, err = read(t.offset, size)
	t.leftInChunk--
	t.offset += size
	return s, err
}

// earlier orders tables by their next samples.
func earlier(x, y *sampleTable) int {
	return cmp.Compare(x.time(x.at+x.edit.shift), y.time(y.at+y.edit.shift))
}
