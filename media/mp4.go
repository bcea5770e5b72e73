package media

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
)

// maxBox bounds a box that is held in memory: the moov of a film of a day, or a fragment of 10 s at 200 Mbit/s.
const maxBox = 256 << 20

// mp4Reader reads an MP4 (ISO/IEC 14496-12), fragmented or not.
type mp4Reader struct {
	boxReader
	to     Sink
	tracks []*mp4Track
	origin int64 // of the ftyp

	tables     bool   // the moov lists samples, which a pipe brings in the next mdat
	moof       []byte // waits for its mdat
	moofOffset int64
}

func (r *mp4Reader) run() error {
	for {
		start := r.offset
		name, size, err := r.header()
		if err == io.EOF || size == toEnd && r.tracks != nil {
			break
		}
		if err != nil {
			return err
		}
		if err := r.box(name, start, size); err != nil {
			return err
		}
	}
	if r.tracks == nil {
		return fmt.Errorf("no moov box: %w", io.ErrUnexpectedEOF)
	}
	return nil
}

// box reads or skips the content of the box that began at start.
func (r *mp4Reader) box(name string, start, size int64) error {
	offset := r.offset
	switch {
	case name == "mdat" && r.tracks == nil && r.file == nil:
		return ErrNotFragmented
	case size > toEnd-offset:
		return fmt.Errorf("box %q has no end", name)
	case name == "ftyp" && r.tracks != nil: // another file follows the first, and counts its offsets from here
		r.origin = start
		return r.seek(offset + size)
	case name != "moov" && name != "moof" && (name != "mdat" || r.moof == nil && !r.tables):
		return r.seek(offset + size)
	}
	content, err := r.content(size, maxBox)
	switch {
	case err != nil:
		return fmt.Errorf("box %q: %w", name, err)
	case name == "moov":
		return r.movie(content)
	case name == "moof":
		r.moof, r.moofOffset = content, start-r.origin
		return nil
	case r.moof != nil:
		return r.fragment(content, offset-r.origin)
	}
	r.tables = false
	return readTables(r.tracks, r.to, (&mediaData{b: content, offset: offset - r.origin}).sample)
}

// movie lists the tracks of a moov. In a file it also reads the samples that the moov lists.
func (r *mp4Reader) movie(moov []byte) error {
	if r.file == nil && child(moov, "mvex") == nil {
		return ErrNotFragmented
	}
	tracks, skipped, err := parseMovie(moov)
	if err != nil {
		return err
	}
	skip(r.to, skipped)
	var all []*Track
	for _, t := range tracks {
		all = append(all, t.Track)
	}
	r.tracks, r.tables = tracks, r.file == nil
	if err := r.to.Tracks(all); err != nil || r.file == nil {
		return err
	}
	resume := r.offset
	left, err := r.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	r.offset = left
	err = readTables(tracks, r.to, func(offset, size int64) ([]byte, error) {
		if left -= max(size, 1); left < 0 { // tables may name the same bytes again and again
			return nil, errOutside
		}
		if err := r.seek(r.origin + offset); err != nil {
			return nil, err
		}
		return r.content(size, MaxFrame)
	})
	if err != nil {
		return err
	}
	return r.seek(resume)
}

// fragment delivers the samples of an mdat in decode order.
func (r *mp4Reader) fragment(mdat []byte, offset int64) error {
	all, err := parseFragment(r.moof, r.moofOffset, &mediaData{b: mdat, offset: offset}, r.tracks)
	if err != nil {
		return err
	}
	r.moof = nil
	last := make(map[*mp4Track]int64)
	for i := range all {
		s := &all[i]
		s.track.finish(&s.Sample)
		last[s.track] = s.DTS
	}
	slices.SortStableFunc(all, func(x, y mp4Sample) int { return cmp.Compare(x.track.Time(x.DTS), y.track.Time(y.DTS)) })
	for _, s := range all {
		s.Delay = s.track.Time(last[s.track] - s.DTS)
		if err := r.to.Sample(s.track.Track, s.Sample); err != nil {
			return err
		}
	}
	return nil
}

var errOutside = errors.New("a sample lies outside the media data")

// mediaData is the content of an mdat.
type mediaData struct {
	b      []byte
	offset int64 // of b in the input
	used   int64 // by the samples so far, which do not overlap
}

func (d *mediaData) sample(offset, size int64) ([]byte, error) {
	d.used += max(size, 1)
	if n := int64(len(d.b)); offset < d.offset || offset-d.offset > n-size || d.used > n {
		return nil, errOutside
	}
	return d.b[offset-d.offset:][:size:size], nil
}

// mp4Sample is a sample with its track.
type mp4Sample struct {
	track *mp4Track
	Sample
}

// maxFragmentSamples bounds the samples of a fragment: ten minutes of video and audio.
const maxFragmentSamples = 1 << 16

// The flags of tfhd, of trun and of a sample (sections 8.8.7, 8.8.8 and 8.8.3).
const (
	tfhdBaseOffset, tfhdDescription, tfhdDuration, tfhdSize, tfhdFlags, tfhdBaseIsMoof = 0x1, 0x2, 0x8, 0x10, 0x20, 0x20000
	trunOffset, trunFirstFlags, trunDuration, trunSize, trunFlags, trunComposition     = 0x1, 0x4, 0x100, 0x200, 0x400, 0x800
	sampleNonSync                                                                      = 0x10000
)

// sampleDefaults hold where a trun says nothing.
type sampleDefaults struct{ duration, size, flags uint32 }

// fragmentParser collects the samples of a moof.
type fragmentParser struct {
	data    *mediaData
	offset  int64 // where the data of the last sample ends
	count   int64 // also of tracks that are skipped
	samples []mp4Sample
}

// parseFragment returns the samples that a moof at an offset has for tracks. Their payloads alias data.
func parseFragment(moof []byte, offset int64, data *mediaData, tracks []*mp4Track) ([]mp4Sample, error) {
	p := fragmentParser{data: data, offset: offset}
	for name, traf := range boxes(moof) {
		if name != "traf" {
			continue
		}
		f, _, flags := fullBox(child(traf, "tfhd"))
		id, t := f.uint32(), &mp4Track{}
		if i := slices.IndexFunc(tracks, func(t *mp4Track) bool { return t.id == id }); i >= 0 {
			t = tracks[i]
		}
		if flags&tfhdBaseOffset != 0 {
			p.offset = int64(f.uint(8))
		} else if flags&tfhdBaseIsMoof != 0 {
			p.offset = offset
		}
		f.optional(flags&tfhdDescription, 0)
		defaults := sampleDefaults{
			f.optional(flags&tfhdDuration, t.defaults.duration), f.optional(flags&tfhdSize, t.defaults.size), f.optional(flags&tfhdFlags, t.defaults.flags),
		}
		if f.short {
			return nil, errors.New("truncated tfhd box")
		}
		if f, size, _ := fullBox(child(traf, "tfdt")); !f.short {
			t.dts = int64(f.uint(size))
		}
		base := p.offset
		for name, trun := range boxes(traf) {
			if name != "trun" {
				continue
			}
			if err := p.run(trun, base, t, defaults); err != nil {
				return nil, err
			}
		}
	}
	return p.samples, nil
}

// run reads a trun.
func (p *fragmentParser) run(trun []byte, base int64, t *mp4Track, defaults sampleDefaults) error {
	f, _, flags := fullBox(trun)
	count := f.uint32()
	if p.count += int64(count); p.count > maxFragmentSamples {
		return fmt.Errorf("a fragment of %d samples, limit %d", p.count, maxFragmentSamples)
	}
	if flags&trunOffset != 0 {
		p.offset = base + int64(int32(f.uint32()))
	}
	sampleFlags := f.optional(flags&trunFirstFlags, defaults.flags)
	for range count {
		s := Sample{DTS: t.dts, Duration: f.optional(flags&trunDuration, defaults.duration)}
		size := int64(f.optional(flags&trunSize, defaults.size))
		s.Key = f.optional(flags&trunFlags, sampleFlags)&sampleNonSync == 0
		s.PTS = s.DTS + int64(int32(f.optional(flags&trunComposition, 0)))
		if f.short {
			return errors.New("truncated trun box")
		}
		if t.Track != nil && size > 0 {
			var err error
			if s.Payload, err = p.data.sample(p.offset, size); err != nil {
				return err
			}
			p.samples = append(p.samples, mp4Sample{t, s})
		}
		sampleFlags = defaults.flags
		p.offset += size
		t.dts += int64(s.Duration)
	}
	return nil
}
