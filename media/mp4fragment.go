package media

import (
	"errors"
	"fmt"
	"slices"
)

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
	entry *sampleEntry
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
type sampleDefaults struct{ description, duration, size, flags uint32 }

// fragmentParser collects the samples of a moof.
type fragmentParser struct {
	data    *mediaData
	offset  int64 // where the data of the last sample ends
	count   int64 // also of tracks that are skipped
	samples []mp4Sample
}

// parseFragment returns the samples that a moof at an offset has for tracks. Their payloads alias data. With an
// error, they are those before it.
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
		defaults := sampleDefaults{
			f.optional(flags&tfhdDescription, t.defaults.description),
			f.optional(flags&tfhdDuration, t.defaults.duration), f.optional(flags&tfhdSize, t.defaults.size), f.optional(flags&tfhdFlags, t.defaults.flags),
		}
		if f.short {
			return p.samples, errors.New("truncated tfhd box")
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
				return p.samples, err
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
		if t.entries != nil && size > 0 {
			var err error
			if s.Payload, err = p.data.sample(p.offset, size); err != nil {
				return err
			}
			p.samples = append(p.samples, mp4Sample{t, t.entry(defaults.description), s})
		}
		sampleFlags = defaults.flags
		p.offset += size
		t.dts += int64(s.Duration)
	}
	return nil
}
