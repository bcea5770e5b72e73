package media

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/opus"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// mp4Track is a track of an MP4 as it is read.
type mp4Track struct {
	*Track
	id       uint32
	codec    codecs.Codec
	stbl     []byte
	defaults sampleDefaults
	shift    int64 // of all times, by the edit list
	dts      int64 // of the next sample, unless its fragment says otherwise

	started  bool
	audioEnd int64 // of the last audio packet
}

// parseMovie returns the video and audio tracks of a moov that browsers play, at least one, and why others are skipped.
func parseMovie(moov []byte) (tracks []*mp4Track, skipped []error, err error) {
	movieScale := afterTimes(child(moov, "mvhd"))
	for name, trak := range boxes(moov) {
		if name != "trak" {
			continue
		}
		hdlr := fields{b: child(trak, "mdia", "hdlr")}
		hdlr.take(8)
		if kind := string(hdlr.take(4)); kind != "vide" && kind != "soun" { // subtitles, timecodes and the like
			continue
		}
		if len(tracks)+len(skipped) == MaxTracks {
			return nil, nil, errTracks
		}
		t := &mp4Track{id: afterTimes(child(trak, "tkhd")), stbl: child(trak, "mdia", "minf", "stbl")}
		if t.codec, err = parseCodec(child(t.stbl, "stsd")); err == nil {
			t.Track, err = newTrack(afterTimes(child(trak, "mdia", "mdhd")), t.codec)
		}
		if err != nil {
			skipped = append(skipped, err)
			continue
		}
		t.shift = editShift(child(trak, "edts", "elst"), movieScale, t.Timescale)
		for name, trex := range boxes(child(moov, "mvex")) {
			if f, _, _ := fullBox(trex); name == "trex" && f.uint32() == t.id {
				f.take(4) // sample description
				t.defaults = sampleDefaults{f.uint32(), f.uint32(), f.uint32()}
			}
		}
		tracks = append(tracks, t)
	}
	if len(tracks) == 0 {
		return nil, nil, nothingToPlay(skipped)
	}
	return tracks, skipped, nil
}

// afterTimes returns the field behind the times of creation and change: the timescale of mvhd and mdhd, the ID of tkhd.
func afterTimes(b []byte) uint32 {
	f, size, _ := fullBox(b)
	f.take(2 * size)
	return f.uint32()
}

// editShift returns by how much an edit list moves the start of a track. Later edits are ignored.
func editShift(elst []byte, movieScale, trackScale uint32) (shift int64) {
	f, size, _ := fullBox(elst)
	f.take(4) // count
	for len(f.b) > 0 && movieScale > 0 {
		duration, start := f.uint(size), f.uint(size)
		if start>>(8*size-1) == 0 {
			return shift - int64(start)
		}
		shift += rescale(int64(duration), int64(movieScale), int64(trackScale)) // an empty edit
		f.take(4)                                                               // rate
	}
	return shift
}

// parseCodec reads the first entry of an stsd. The library reads entries only as part of a file, and rejects many valid files for
// their other boxes, so it gets a minimal one.
func parseCodec(stsd []byte) (codecs.Codec, error) {
	for name, entry := range boxes(stsd[min(8, len(stsd)):]) {
		entry, err := plainEntry(name, entry)
		if err != nil {
			return nil, err
		}
		if name == "av01" {
			return av1Codec(child(child(entry, name)[videoEntry:], "av1C"))
		}
		mdhd := make([]byte, 24)
		mdhd[15] = 1 // timescale
		stbl := box("stbl", box("stsd", make([]byte, 8), entry), box("free"))
		trak := box("trak", box("tkhd", make([]byte, 84)), box("mdia", box("mdhd", mdhd), box("minf", stbl)))
		var init fmp4.Init
		if err := init.Unmarshal(bytes.NewReader(append(box("ftyp", make([]byte, 8)), box("moov", box("mvhd", make([]byte, 100)), trak)...))); err != nil {
			return nil, fmt.Errorf("codec %q: %w", name, err)
		}
		return init.Tracks[0].Codec, nil
	}
	return nil, errors.New("a track has no sample description")
}

// The sizes of the fixed fields of sample entries.
const videoEntry, audioEntry = 78, 28

// sampleEntries are those that browsers play: the name that the library knows, and the box that configures the decoder.
var sampleEntries = map[string]struct {
	name, config string
	size         int
}{
	"avc1": {"avc1", "avcC", videoEntry}, "avc3": {"avc1", "avcC", videoEntry},
	"hvc1": {"hvc1", "hvcC", videoEntry}, "hev1": {"hvc1", "hvcC", videoEntry},
	"av01": {"av01", "av1C", videoEntry}, "vp09": {"vp09", "vpcC", videoEntry},
	"mp4a": {"mp4a", "esds", audioEntry}, "Opus": {"Opus", "dOps", audioEntry}, "fLaC": {"fLaC", "dfLa", audioEntry},
}

// plainEntry reduces a sample entry to its fixed fields and its decoder configuration.
func plainEntry(name string, entry []byte) ([]byte, error) {
	kind, ok := sampleEntries[name]
	if !ok {
		return nil, fmt.Errorf("unsupported codec %q", name)
	}
	f := fields{b: entry}
	fixed := bytes.Clone(f.take(kind.size))
	config := child(f.b, kind.config)
	if len(fixed) == audioEntry && config == nil { // versions 1 and 2 of QuickTime have more fields
		f.take(map[byte]int{1: 16, 2: 36}[fixed[9]])
		fixed[9], config = 0, child(f.b, "wave", kind.config)
	}
	if config == nil || len(config) > maxParameters {
		return nil, fmt.Errorf("codec %q: no valid %s box", name, kind.config)
	}
	return box(kind.name, fixed, box(kind.config, config)), nil
}

// finish applies the edit list to a sample, and corrects what muxers get wrong. An audio packet goes right behind the one before,
// unless there is a real gap: with frag_every_frame, ffmpeg writes wrong times and durations.
func (t *mp4Track) finish(s *Sample) {
	s.DTS += t.shift
	s.PTS += t.shift
	s.Key = isKey(t.codec, s.Payload, s.Key)
	if t.Video {
		return
	}
	duration := int64(s.Duration)
	switch t.codec.(type) {
	case *codecs.MPEG4Audio:
		duration = rescale(mpeg4audio.SamplesPerAccessUnit, int64(t.SampleRate), int64(t.Timescale))
	case *codecs.Opus:
		duration = rescale(opus.PacketDuration2(s.Payload), int64(t.SampleRate), int64(t.Timescale))
	}
	if off := s.DTS - t.audioEnd; t.started && off >= -3*duration && off <= 3*duration {
		s.DTS = t.audioEnd
	}
	s.PTS, s.Duration = s.DTS, uint32(duration)
	t.started, t.audioEnd = true, s.DTS+duration
}

// runs reads a table of counts and values.
type runs struct {
	fields
	left, value uint32
}

func (r *runs) next() uint32 {
	for r.left == 0 && len(r.b) > 0 {
		r.left, r.value = r.uint32(), r.uint32()
	}
	r.left--
	return r.value
}

// sampleTable walks the tables of an stbl in place, so that a long film takes no more memory than its moov.
type sampleTable struct {
	*mp4Track
	durations, compositions         runs
	sizes, keys, chunkRuns, offsets fields
	offsetSize                      int
	size                            uint32 // of every sample; 0 = see sizes
	allKeys                         bool

	count, number, nextKey uint32 // samples count from 1
	chunk, nextRun         uint32 // and so do chunks
	perChunk, leftInChunk  uint32
	offset                 int64
}

func newSampleTable(t *mp4Track) *sampleTable {
	entries := func(name string) fields {
		f := fields{b: child(t.stbl, name)}
		f.take(8) // version, flags and count
		return f
	}
	s := &sampleTable{
		mp4Track: t, durations: runs{fields: entries("stts")}, compositions: runs{fields: entries("ctts")},
		keys: entries("stss"), chunkRuns: entries("stsc"), offsets: entries("stco"), offsetSize: 4,
	}
	if s.offsets.short {
		s.offsets, s.offsetSize = entries("co64"), 8
	}
	s.allKeys = s.keys.short
	s.sizes, _, _ = fullBox(child(t.stbl, "stsz"))
	s.size, s.count = s.sizes.uint32(), s.sizes.uint32()
	s.nextKey, s.nextRun = s.keys.uint32(), s.chunkRuns.uint32()
	return s
}

// next returns the next sample, whose payload it gets from read.
func (t *sampleTable) next(read func(offset, size int64) ([]byte, error)) (s Sample, err error) {
	if t.leftInChunk == 0 {
		if t.chunk++; t.chunk == t.nextRun {
			t.perChunk = t.chunkRuns.uint32()
			t.chunkRuns.take(4) // sample description
			t.nextRun = t.chunkRuns.uint32()
		}
		t.offset, t.leftInChunk = int64(t.offsets.uint(t.offsetSize)), t.perChunk
	}
	size := int64(t.size)
	if size == 0 {
		size = int64(t.sizes.uint32())
	}
	if t.leftInChunk == 0 || t.offsets.short || t.sizes.short {
		return s, errors.New("the sample tables contradict each other")
	}
	s = Sample{DTS: t.dts, PTS: t.dts + int64(int32(t.compositions.next())), Duration: t.durations.next(), Key: t.allKeys}
	if t.number++; t.number == t.nextKey {
		s.Key, t.nextKey = true, t.keys.uint32()
	}
	s.Payload, err = read(t.offset, size)
	t.leftInChunk--
	t.offset += size
	t.dts += int64(s.Duration)
	return s, err
}

// readTables delivers the samples that a moov lists, in decode order.
func readTables(tracks []*mp4Track, to Sink, read func(offset, size int64) ([]byte, error)) error {
	var tables []*sampleTable
	for _, t := range tracks {
		tables = append(tables, newSampleTable(t))
	}
	for {
		if tables = slices.DeleteFunc(tables, func(t *sampleTable) bool { return t.number == t.count }); len(tables) == 0 {
			return nil
		}
		t := slices.MinFunc(tables, func(x, y *sampleTable) int { return cmp.Compare(x.Time(x.dts+x.shift), y.Time(y.dts+y.shift)) })
		s, err := t.next(read)
		if err == nil && len(s.Payload) > 0 {
			t.finish(&s)
			err = to.Sample(t.Track, s)
		}
		if err != nil {
			return err
		}
	}
}
