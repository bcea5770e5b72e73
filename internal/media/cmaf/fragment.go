package cmaf

import (
	"errors"
	"fmt"
	"slices"
)

// ErrOutside is the error for a sample whose bytes are not in the input.
var ErrOutside = errors.New("a sample lies outside the media data")

// MediaData is the content of an mdat, or a frame with several.
type MediaData struct {
	Bytes  []byte
	Offset int64 // of Bytes in the input
	used   int64 // by the samples so far, which do not overlap
	count  int64 // of the samples that fragments have listed, also for tracks that are skipped
}

// Sample returns the bytes at an offset of the input. All calls together return no more than there is.
func (d *MediaData) Sample(offset, size int64) ([]byte, error) {
	d.used += max(size, 1)
	if n := int64(len(d.Bytes)); offset < d.Offset || offset-d.Offset > n-size || d.used > n {
		return nil, ErrOutside
	}
	return d.Bytes[offset-d.Offset:][:size:size], nil
}

// Sample is one video frame or one audio packet.
type Sample struct {
	DTS, PTS int64 // in units of the track's timescale
	Duration uint32
	Key      bool // decoding can begin here
	Payload  []byte
}

// Track is what the parser needs to know of a track, and keeps from one fragment to the next.
type Track struct {
	ID       uint32
	Defaults Defaults
	DTS      int64 // of the next sample, unless its fragment says otherwise
}

// MaxSamples bounds the samples of all fragments that share a MediaData: ten minutes of video and audio.
const MaxSamples = 1 << 16

// The flags of tfhd, of trun and of a sample (sections 8.8.7, 8.8.8 and 8.8.3).
const (
	tfhdBaseOffset, tfhdDescription, tfhdDuration, tfhdSize, tfhdFlags, tfhdBaseIsMoof = 0x1, 0x2, 0x8, 0x10, 0x20, 0x20000
	trunOffset, trunFirstFlags, trunDuration, trunSize, trunFlags, trunComposition     = 0x1, 0x4, 0x100, 0x200, 0x400, 0x800
	sampleNonSync                                                                      = 0x10000
)

// Defaults hold where a trun says nothing.
type Defaults struct{ Description, Duration, Size, Flags uint32 }

// fragmentParser collects the samples of a moof.
type fragmentParser struct {
	data   *MediaData
	offset int64 // where the data of the last sample ends
	track  int   // index of the current one; -1 = it is skipped
	yield  func(track int, description uint32, s Sample)
}

// ParseFragment yields the samples that a moof at an offset has for tracks, up to the first error, each with the index of its track
// and the number of its sample description. Their payloads alias data.
func ParseFragment(moof []byte, offset int64, data *MediaData, tracks []*Track, yield func(track int, description uint32, s Sample)) error {
	p := fragmentParser{data: data, offset: offset, yield: yield}
	for name, traf := range Boxes(moof) {
		if name != "traf" {
			continue
		}
		f, _, flags := FullBox(Child(traf, "tfhd"))
		id, t := f.Uint32(), &Track{}
		if p.track = slices.IndexFunc(tracks, func(t *Track) bool { return t.ID == id }); p.track >= 0 {
			t = tracks[p.track]
		}
		if flags&tfhdBaseOffset != 0 {
			p.offset = int64(f.Uint(8))
		} else if flags&tfhdBaseIsMoof != 0 {
			p.offset = offset
		}
		defaults := Defaults{
			f.optional(flags&tfhdDescription, t.Defaults.Description),
			f.optional(flags&tfhdDuration, t.Defaults.Duration), f.optional(flags&tfhdSize, t.Defaults.Size), f.optional(flags&tfhdFlags, t.Defaults.Flags),
		}
		if f.Short {
			return errors.New("truncated tfhd box")
		}
		if f, size, _ := FullBox(Child(traf, "tfdt")); !f.Short {
			t.DTS = int64(f.Uint(size))
		}
		base := p.offset
		for name, trun := range Boxes(traf) {
			if name != "trun" {
				continue
			}
			if err := p.run(trun, base, t, defaults); err != nil {
				return err
			}
		}
	}
	return nil
}

// run reads a trun.
func (p *fragmentParser) run(trun []byte, base int64, t *Track, defaults Defaults) error {
	f, _, flags := FullBox(trun)
	count := f.Uint32()
	if p.data.count += int64(count); p.data.count > MaxSamples {
		return fmt.Errorf("a fragment of %d samples, limit %d", p.data.count, MaxSamples)
	}
	if flags&trunOffset != 0 {
		p.offset = base + int64(int32(f.Uint32()))
	}
	sampleFlags := f.optional(flags&trunFirstFlags, defaults.Flags)
	if flags&(trunDuration|trunSize|trunFlags|trunComposition) == 0 && (p.track < 0 || defaults.Size == 0) && !f.Short {
		// Nothing is read or yielded, so the size of the input would not bound a loop.
		p.offset += int64(count) * int64(defaults.Size)
		t.DTS += int64(count) * int64(defaults.Duration)
		return nil
	}
	for range count {
		s := Sample{DTS: t.DTS, Duration: f.optional(flags&trunDuration, defaults.Duration)}
		size := int64(f.optional(flags&trunSize, defaults.Size))
		s.Key = f.optional(flags&trunFlags, sampleFlags)&sampleNonSync == 0
		s.PTS = s.DTS + int64(int32(f.optional(flags&trunComposition, 0)))
		if f.Short {
			return errors.New("truncated trun box")
		}
		if p.track >= 0 && size > 0 {
			var err error
			if s.Payload, err = p.data.Sample(p.offset, size); err != nil {
				return err
			}
			p.yield(p.track, defaults.Description, s)
		}
		sampleFlags = defaults.Flags
		p.offset += size
		t.DTS += int64(s.Duration)
	}
	return nil
}
