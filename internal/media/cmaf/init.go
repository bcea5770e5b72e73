package cmaf

import "errors"

// Init is what an init segment says about its first track.
type Init struct {
	ID        uint32
	Video     bool
	Timescale uint32 // units of time in a second; not 0
	Language  string // a tag of BCP 47; "" = undetermined
	Transfer  int    // the transfer characteristics of video, such as TransferPQ; 0 = unspecified
	// Trak is the content of the track's box, and Entry its first sample description as a whole box. Both alias the input.
	Trak, Entry []byte
	// Note is the content of a free box in the moov, which players skip.
	Note     []byte
	defaults Defaults
}

// ParseInit reads an init segment: an ftyp and a moov.
func ParseInit(b []byte) (*Init, error) {
	moov := Child(b, "moov")
	trak := Child(moov, "trak")
	if trak == nil {
		return nil, errors.New("the init segment has no track")
	}
	init := &Init{ID: afterTimes(Child(trak, "tkhd")), Timescale: afterTimes(Child(trak, "mdia", "mdhd")), Trak: trak, Note: Child(moov, "free")}
	if init.Timescale == 0 {
		return nil, errors.New("the init segment has no timescale")
	}
	hdlr := Child(trak, "mdia", "hdlr")
	init.Video = len(hdlr) >= 12 && string(hdlr[8:12]) == "vide"
	stsd := Child(trak, "mdia", "minf", "stbl", "stsd")
	entries := stsd[min(8, len(stsd)):]
	for _, content := range Boxes(entries) {
		init.Entry = entries[:end(entries, content)]
		break
	}
	if init.Entry == nil {
		return nil, errors.New("the init segment has no sample description")
	}
	init.Language, init.Transfer = languageOf(Child(trak, "mdia")), init.transfer()
	for name, trex := range Boxes(Child(moov, "mvex")) {
		if f, _, _ := FullBox(trex); name == "trex" && f.Uint32() == init.ID {
			init.defaults = Defaults{f.Uint32(), f.Uint32(), f.Uint32(), f.Uint32()}
		}
	}
	return init, nil
}

// Header describes the track for another file.
func (i *Init) Header() TrackHeader {
	return TrackHeader{
		ID: i.ID, Video: i.Video, Timescale: i.Timescale, Language: i.Language, Entry: i.Entry, Placement: PlacementOf(Child(i.Trak, "tkhd")),
	}
}

// PlacementOf reads the content of a tkhd. One that is too short places its track upright.
func PlacementOf(tkhd []byte) (p Placement) {
	const idAndReserved = 16
	f, size, _ := FullBox(tkhd)
	f.Uint(3*size + idAndReserved) // with its two times and its duration
	p.Layer, p.AlternateGroup, p.Volume = uint16(f.Uint(2)), uint16(f.Uint(2)), uint16(f.Uint(2))
	f.Uint(2)
	for i := range p.Matrix {
		p.Matrix[i] = f.Uint32()
	}
	p.Width, p.Height = f.Uint32(), f.Uint32()
	if f.Short {
		return Placement{Matrix: identity}
	}
	return p
}

// afterTimes returns the field that follows the times of creation and change: the timescale of an mdhd, the ID of a tkhd.
func afterTimes(b []byte) uint32 {
	f, size, _ := FullBox(b)
	f.Uint(2 * size)
	return f.Uint32()
}

// end returns the offset in b at which content ends, which Boxes has yielded for b.
func end(b, content []byte) int { return cap(b) - cap(content) + len(content) }

// Samples appends the samples of a frame, which is one or more pairs of moof and mdat, to dst. Their payloads alias the frame.
// With an error, it appends those before it. Every audio sample counts as a key frame.
func (i *Init) Samples(dst []Sample, frame []byte) ([]Sample, error) {
	data, tracks := &MediaData{Bytes: frame}, []*Track{{ID: i.ID, Defaults: i.defaults}}
	first, offset := len(dst), 0
	for name, content := range Boxes(frame) {
		if name == "moof" {
			err := ParseFragment(content, int64(offset), data, tracks, func(_ int, _ uint32, s Sample) {
				s.Key = s.Key || !i.Video
				dst = append(dst, s)
			})
			if err != nil {
				return dst, err
			}
		}
		offset = end(frame, content)
	}
	if len(dst) == first {
		return dst, errors.New("a frame without samples")
	}
	return dst, nil
}
