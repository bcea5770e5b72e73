package media

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// The sizes of the fixed fields of sample entries.
const videoEntry, audioEntry = 78, 28

// sampleEntry is a sample description of an MP4 track (ISO/IEC 14496-12, section 8.5.2).
type sampleEntry struct {
	track *Track // nil = its samples have to tell
	err   error  // why it cannot be carried
	named bool   // the sink has been told that

	name      string
	content   []byte
	timescale uint32
	language  string
	samples   func(packet []byte) int64 // of audio, see audioFormat

	codec      VideoCodec
	format     format
	lengthSize int      // of NAL units
	params     [][]byte // of H.264 and H.265
	tkhd       []byte
	display    []byte // boxes on colours and the shape of pixels
}

// videoEntries are those that browsers play, with the box that configures the decoder.
var videoEntries = map[string]struct {
	codec  VideoCodec
	config string
}{
	"avc1": {H264, "avcC"}, "avc3": {H264, "avcC"}, "hvc1": {H265, "hvcC"}, "hev1": {H265, "hvcC"}, "av01": {AV1, "av1C"}, "vp09": {VP9, "vpcC"},
}

func parseEntry(name string, b, tkhd []byte, timescale uint32, language string) *sampleEntry {
	e := &sampleEntry{name: name, content: b, timescale: timescale, tkhd: tkhd, language: language}
	_, video := videoEntries[name]
	switch {
	case timescale == 0:
		e.err = errors.New("no time scale")
	case video:
		e.err = e.parseVideo(name, b[min(videoEntry, len(b)):])
	case name == "mp4a", name == "Opus", name == "fLaC":
		e.err = e.parseAudio(name, b)
	case name == ".mp3", name == ".mp2", name == "ac-3", name == "ec-3", name == "alaw", name == "ulaw": // see formatByFrame
	case name == "encv", name == "enca":
		e.err = errors.New("it is encrypted")
	default:
		e.err = fmt.Errorf("unsupported codec %q", name)
	}
	return e
}

func (e *sampleEntry) parseAudio(name string, b []byte) error {
	f := cmaf.Fields{Rest: b}
	fixed := f.Take(audioEntry)
	if f.Short {
		return fmt.Errorf("codec %q: truncated description", name)
	}
	configName := map[string]string{"mp4a": "esds", "Opus": "dOps", "fLaC": "dfLa"}[name]
	config := child(f.Rest, configName)
	if config == nil { // versions 1 and 2 of QuickTime have more fields
		f.Take(map[byte]int{1: 16, 2: 36}[fixed[9]])
		if config = child(f.Rest, "wave", configName); config == nil {
			config = child(f.Rest, configName)
		}
	}
	switch {
	case config == nil:
		return fmt.Errorf("codec %q: no %s box", name, configName)
	case name == "Opus":
		return e.setAudio(opusFormat(config))
	case name == "fLaC":
		return e.setAudio(flacFormat(config))
	}
	switch object, specific := parseESDS(config); {
	case object == objectAAC, object >= objectMPEG2Main && object <= objectMPEG2SSR:
		return e.setAudio(aacFormat(specific))
	case object == objectMPEG1Audio, object == objectMPEG2Audio: // only a frame tells MP3 from MP2
		return nil
	default:
		return fmt.Errorf("unsupported codec %q of object type %#x", name, object)
	}
}

// formatByFrame returns the format of audio whose entry does not say enough.
func (e *sampleEntry) formatByFrame(frame []byte) (audioFormat, error) {
	f := cmaf.Fields{Rest: e.content}
	f.Take(16)
	channels := int(f.Uint(2))
	f.Take(6)
	rate := int(f.Uint(2))
	f.Take(2)
	switch e.name {
	case "alaw", "ulaw":
		if len(frame) <= channels {
			return audioFormat{}, errors.New("unsupported codec G.711 in single samples, as QuickTime has it without fragments")
		}
		return g711Format(e.name, rate, channels)
	case "ac-3", "ec-3":
		a, err := parseDolbyFrame(frame).format()
		a.samples = nil // a sample has all substreams, and can have several frames of each
		if dec3 := child(f.Rest, "dec3"); dec3 != nil {
			a.codec, a.entry, a.config = "ec-3", "ec-3", box("dec3", dec3)
		}
		return a, err
	}
	return parseMPEGFrame(frame).format()
}

func (e *sampleEntry) setAudio(a audioFormat, err error) error {
	if err == nil {
		e.samples = a.samples
		e.track, err = a.track(e.timescale)
	}
	if err == nil {
		e.track.setLanguage(e.language)
	}
	return err
}

func (e *sampleEntry) parseVideo(name string, inside []byte) error {
	kind := videoEntries[name]
	config := bytes.Clone(child(inside, kind.config))
	if config == nil || len(config) > maxParameters {
		return fmt.Errorf("codec %q: no valid %s box", name, kind.config)
	}
	e.codec, e.format = kind.codec, kind.codec.format()
	for name, content := range boxes(inside) {
		const nclx = 11 // some phones leave out its last byte, and browsers refuse that
		whole := name == "colr" && len(content) == nclx && string(content[:4]) == "nclx" || name == "pasp" && len(content) == 8 ||
			name == "mdcv" && len(content) == 24 || name == "clli" && len(content) == 4
		if whole && child(e.display, name) == nil {
			e.display = append(e.display, box(name, content)...)
		}
	}
	var units [][]byte
	switch e.codec {
	case VP9: // the size of the pictures is in the first key frame
		if len(config) >= vpcCSize {
			e.display = append(e.display, box("vpcC", config)...)
		}
		return nil
	case AV1:
		units, _ = splitOBUs(config[min(av1CFields, len(config)):])
	default:
		if units = e.parameterSets(config); e.lengthSize == 0 {
			return fmt.Errorf("codec %q: no valid %s box", name, kind.config)
		}
	}
	_, _, codec, err := e.format.take(units)
	if err != nil || codec == nil {
		return err
	}
	if e.codec == AV1 {
		config = nil
	}
	return e.setVideo(codec, kind.config, config)
}

// parameterSets returns the NAL units of an avcC or hvcC (ISO/IEC 14496-15, sections 5.3.3.1 and 8.3.3.1). It changes the size of
// their lengths in there to 4, as samples are carried.
func (e *sampleEntry) parameterSets(config []byte) [][]byte {
	e.params, e.lengthSize = e.codec.parameterSets(config)
	if e.lengthSize != 0 {
		config[e.codec.lengthSizeAt()] |= 3
	}
	return e.params
}

// lengthSizeAt is the offset of lengthSizeMinusOne in an avcC or hvcC.
func (c VideoCodec) lengthSizeAt() int { return map[VideoCodec]int{H264: 4, H265: 21}[c] }

// parameterSets reads an avcC or hvcC. lengthSize is 0 if it is too short.
func (c VideoCodec) parameterSets(config []byte) (units [][]byte, lengthSize int) {
	at := c.lengthSizeAt()
	if len(config) < at+2 {
		return nil, 0
	}
	f := cmaf.Fields{Rest: config[at+1:]}
	list := func(n uint64) {
		for ; n > 0 && !f.Short; n-- {
			if u := f.Take(int(f.Uint(2))); len(u) > 0 {
				units = append(units, u)
			}
		}
	}
	if c == H264 {
		list(f.Uint(1) & 0x1F)
		list(f.Uint(1))
	} else {
		for range f.Uint(1) {
			list(f.Uint(3) & 0xFFFF)
		}
	}
	return units, int(config[at]&3) + 1
}

// setVideo describes the track. A config that is not nil replaces the one that is built of the first parameter sets.
func (e *sampleEntry) setVideo(codec codecs.Codec, name string, config []byte) error {
	t, err := newTrack(e.timescale, codec)
	if err != nil {
		return err
	}
	display := e.display
	if config != nil {
		t.Description, display = config, slices.Concat(box(name, config), display)
	}
	for name, content := range boxes(display) {
		t.setBox(name, content)
	}
	t.setColour(vp9Colour(child(display, "vpcC")))
	if colr := child(display, "colr"); colr != nil {
		t.setColour(t.Colour) // in case this box says nothing
		t.setColour(Colour{colr[5], colr[7], colr[9], colr[10]&0x80 != 0})
	}
	pasp := cmaf.Fields{Rest: child(display, "pasp")}
	t.setPixelAspect(Ratio{int(pasp.Uint32()), int(pasp.Uint32())})
	if t.orient(e.tkhd); e.track == nil || !t.continues(e.track) {
		e.track = t
	}
	return nil
}

// unpack treats a sample as a [Stream] treats a frame, and describes the track by it where the entry does not. A sample without
// a frame loses its payload.
func (e *sampleEntry) unpack(s *Sample) error {
	switch f := e.format.(type) {
	case nil:
		if s.Key = true; e.track == nil {
			e.err = e.setAudio(e.formatByFrame(s.Payload))
		}
		return nil
	case *obus:
		if e.track != nil { // an MP4 has the frames as they are carried, also those with layers
			return nil
		}
	case *nalUnits:
		f.flagged = s.Key
	}
	units, err := e.codec.splitSized(s.Payload, e.lengthSize)
	if err != nil {
		return err
	}
	if len(units) == 0 {
		return errors.New("an empty frame")
	}
	var codec codecs.Codec
	if s.Payload, s.Key, codec, err = e.format.take(units); codec != nil {
		e.err = e.setVideo(codec, "", nil)
	}
	return err
}

// assume describes the track without a sample, for a recording: it keeps the entry as it is.
func (e *sampleEntry) assume() error {
	entry, video := box(e.name, e.content), e.format != nil
	if width, _ := cmaf.EntrySize(entry); video && width == 0 {
		return errors.New("neither parameter sets nor a width")
	}
	if e.lengthSize != 0 && e.lengthSize != 4 {
		return errors.New("neither parameter sets nor NAL lengths of 4 bytes")
	}
	e.track = &Track{Video: video, Codec: e.name, Timescale: e.timescale}
	e.track.setEntry(entry)
	if video {
		e.track.orient(e.tkhd)
	} else {
		e.track.setLanguage(e.language)
	}
	return nil
}

// normalize gives the NAL units of a sample lengths of 4 bytes, and looks whether it is a key frame: files are often wrong about it.
func (e *sampleEntry) normalize(s *Sample) error {
	if e.lengthSize == 0 {
		s.Key = s.Key || e.format == nil
		return nil
	}
	units, err := e.codec.splitSized(s.Payload, e.lengthSize)
	if err != nil {
		return err
	}
	if len(units) == 0 {
		return errors.New("a frame without NAL units")
	}
	s.Key = randomAccess(units, e.codec == H265) || s.Key && e.codec == H264 && intraPicture(units)
	s.Payload, err = h264.AVCC(units).Marshal()
	return err
}

// inBand returns the parameter sets of H.264 or H.265 as a sample has them.
func (e *sampleEntry) inBand() []byte {
	b, _ := h264.AVCC(e.params).Marshal() // it cannot fail
	return b
}
