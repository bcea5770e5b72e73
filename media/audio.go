package media

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/bits"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/opus"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// audioFormat is a codec of sound with its configuration, which is carried as it came.
type audioFormat struct {
	codec          string // as browsers name it
	rate, channels int
	description    []byte
	entry          string                    // the name of its sample entry
	config         []byte                    // the box in there
	samples        func(packet []byte) int64 // how long a packet is; nil = only its container knows
}

// track describes a track of the format.
func (a audioFormat) track(timescale uint32) (*Track, error) {
	switch {
	case a.rate <= 0 || a.channels <= 0 || timescale == 0:
		return nil, fmt.Errorf("%s without a sample rate or channels", a.codec)
	case len(a.config) > maxParameters:
		return nil, errParameters
	}
	t := &Track{Codec: a.codec, Timescale: timescale, SampleRate: a.rate, Channels: a.channels, Description: a.description}
	t.setEntry(cmaf.AudioEntry(a.entry, a.channels, a.rate, a.config))
	return t, nil
}

// The object types of an esds box (ISO/IEC 14496-1, table 5).
const objectAAC, objectMPEG2Main, objectMPEG2SSR, objectMPEG2Audio, objectMPEG1Audio = 0x40, 0x66, 0x68, 0x69, 0x6B

// The tags of its descriptors.
const tagStream, tagDecoder, tagSpecific, tagSync = 3, 4, 5, 6

// esds encodes the box that configures MPEG audio.
func esds(object byte, specific []byte) []byte {
	descriptor := func(tag byte, content ...[]byte) []byte {
		b := slices.Concat(content...)
		return append([]byte{tag, 0x80, 0x80 | byte(len(b)>>14), 0x80 | byte(len(b)>>7), byte(len(b)) & 0x7F}, b...)
	}
	const audioStream = 0x15
	decoder := append([]byte{object, audioStream}, make([]byte, 11)...) // buffer size and bitrates are unknown
	if specific != nil {
		decoder = append(decoder, descriptor(tagSpecific, specific)...)
	}
	return box("esds", make([]byte, 4), descriptor(tagStream, []byte{0, 1, 0}, descriptor(tagDecoder, decoder), descriptor(tagSync, []byte{2})))
}

// parseESDS returns the object type and the decoder's configuration. Like ffmpeg it trusts the length of the latter only.
func parseESDS(b []byte) (object byte, specific []byte) {
	f, _, _ := cmaf.FullBox(b)
	for len(f.Rest) > 0 {
		tag, size := f.Uint(1), 0
		for range 4 {
			c := int(f.Uint(1))
			if size = size<<7 | c&0x7F; c < 0x80 {
				break
			}
		}
		switch tag {
		case tagStream:
			flags := f.Uint(3)
			f.Take(2 * int(flags>>7&1)) // the stream that it depends on
			if flags&0x40 != 0 {
				f.Take(int(f.Uint(1))) // URL
			}
			f.Take(2 * int(flags>>5&1)) // the stream with its clock
		case tagDecoder:
			object = byte(f.Uint(1))
			f.Take(12)
		case tagSpecific:
			return object, f.Take(size)
		default:
			f.Take(size)
		}
	}
	return object, nil
}

var aacRates = [15]int{96_000, 88_200, 64_000, 48_000, 44_100, 32_000, 24_000, 22_050, 16_000, 12_000, 11_025, 8000, 7350}

// aacFormat reads an AudioSpecificConfig (ISO/IEC 14496-3, section 1.6.2.1). For HE-AAC the rate is that of its core.
func aacFormat(config []byte) (audioFormat, error) {
	const lowComplexity, sbr, parametricStereo = 2, 5, 29
	f := bitFields{b: config}
	objectType := func() int {
		if t := f.uint(5); t < 31 {
			return t
		}
		return 32 + f.uint(6)
	}
	rate := func() int {
		if i := f.uint(4); i < len(aacRates) {
			return aacRates[i]
		}
		return f.uint(24)
	}
	object := objectType()
	a := audioFormat{codec: "mp4a.40.2", rate: rate(), entry: "mp4a", description: slices.Clone(config), config: esds(objectAAC, config)}
	layout := f.uint(4)
	if object == sbr || object == parametricStereo {
		rate()
		object = objectType()
	}
	if object != lowComplexity && !f.short {
		return a, fmt.Errorf("unsupported codec MPEG-4 audio of object type %d, which is neither AAC-LC nor HE-AAC", object)
	}
	length := int64(1024 - 64*f.uint(1))
	f.skip(14 * f.uint(1)) // the delay of a core coder
	f.skip(1)
	a.channels = [16]int{1: 1, 2, 3, 4, 5, 6, 8, 11: 7, 8, 24, 8}[layout]
	if layout == 0 {
		a.channels, _ = programConfig(&f)
	}
	if f.short || a.rate == 0 || a.channels == 0 {
		return a, errors.New("invalid AAC parameters")
	}
	a.samples = func([]byte) int64 { return length }
	return a, nil
}

// programConfig reads a program_config_element (section 4.4.1.1), which lists the channels of a layout that has no number. end is
// the bit where its fields end, before the padding and the comment.
func programConfig(f *bitFields) (channels, end int) {
	f.skip(4 + 2 + 4)
	elements, lfe, data, coupling := f.uint(4)+f.uint(4)+f.uint(4), f.uint(2), f.uint(3), f.uint(4)
	for _, mixdown := range []int{4, 4, 3} {
		f.skip(mixdown * f.uint(1))
	}
	for range elements {
		channels += 1 + f.uint(1)
		f.skip(4)
	}
	f.skip(4*lfe + 4*data + 5*coupling)
	end = f.at
	f.skip(-f.at & 7)
	f.skip(8 * f.uint(8))
	return channels + lfe, end
}

// cutProgramConfig takes the program_config_element from the start of an AAC frame, and returns it as an AudioSpecificConfig
// has it; nil = there is none.
func cutProgramConfig(frame []byte) (element, rest []byte) {
	const id, idBits = 5, 3
	f := bitFields{b: frame}
	if f.uint(idBits) != id {
		return nil, frame
	}
	_, end := programConfig(&f)
	if f.short {
		return nil, frame
	}
	element = make([]byte, (end-idBits+7)/8+1) // with an empty comment
	for from, to := idBits, 0; from < end; {
		bits.WriteBitsUnsafe(element, &to, bits.ReadBitsUnsafe(frame, &from, 1), 1)
	}
	return element, frame[f.at/8:]
}

// opusFields is the size of a dOps box without its table of channels.
const opusFields = 11

// opusFormat reads the content of a dOps box (Opus in ISOBMFF, section 4.3.2).
func opusFormat(dOps []byte) (audioFormat, error) {
	if len(dOps) < opusFields || dOps[1] == 0 || dOps[10] == 0 && dOps[1] > 2 || dOps[10] != 0 && len(dOps) < opusFields+2+int(dOps[1]) {
		return audioFormat{}, errors.New("invalid Opus parameters")
	}
	a := audioFormat{codec: "opus", rate: 48_000, channels: int(dOps[1]), entry: "Opus", config: box("dOps", dOps), samples: opus.PacketDuration2}
	if dOps[10] != 0 { // WebCodecs needs the table, in an OpusHead
		a.description = append([]byte(opusMagic), swapOpus(dOps, 1)...)
	}
	return a, nil
}

const opusMagic = "OpusHead"

// swapOpus converts between the fields of a dOps and those of an OpusHead, which differ in version and byte order.
func swapOpus(b []byte, version byte) []byte {
	b = slices.Clone(b)
	b[0] = version
	slices.Reverse(b[2:4])
	slices.Reverse(b[4:8])
	slices.Reverse(b[8:10])
	return b
}

// opusTables are the numbers of streams and of coupled ones, and the channel mapping, that libopus and MPEG-TS have for surround.
var opusTables = map[int][]byte{
	3: {2, 1, 0, 2, 1}, 4: {2, 2, 0, 1, 2, 3}, 5: {3, 2, 0, 4, 1, 2, 3}, 6: {4, 2, 0, 4, 1, 2, 3, 5},
	7: {4, 3, 0, 4, 1, 2, 3, 5, 6}, 8: {5, 3, 0, 6, 1, 2, 3, 4, 5, 7},
}

// usualOpus is the format of Opus of which only the number of channels is known.
func usualOpus(channels int) (audioFormat, error) {
	if channels < 1 || channels > 8 {
		return audioFormat{}, fmt.Errorf("unsupported codec Opus with %d channels", channels)
	}
	dOps := []byte{0, byte(channels), 312 >> 8, 312 & 0xFF, 0, 0, 48_000 >> 8, 48_000 & 0xFF, 0, 0, 0} // 312: the delay of libopus
	if table := opusTables[channels]; table != nil {
		dOps[10] = 1
		dOps = append(dOps, table...)
	}
	return opusFormat(dOps)
}

// flacFormat reads the content of a dfLa box, which begins with the STREAMINFO block.
func flacFormat(dfLa []byte) (audioFormat, error) {
	f := bitFields{b: dfLa}
	f.skip(8 * (4 + 4 + 10))
	a := audioFormat{codec: "flac", rate: f.uint(20), channels: f.uint(3) + 1, entry: "fLaC", config: box("dfLa", dfLa)}
	if f.short {
		return a, errors.New("invalid FLAC parameters")
	}
	a.description = append([]byte("fLaC"), dfLa[4:]...)
	return a, nil
}

// mpegFrame is what the header of a frame of MPEG-1 or MPEG-2 audio says (ISO/IEC 11172-3, section 2.4.1.3). The library gets
// the size wrong at the lower rates.
type mpegFrame struct {
	layer, rate, channels, samples int
	size                           int // in bytes; 0 = there is no header
}

// mpegBitrates are in kbit/s: layers II and III of MPEG-1, and both of MPEG-2.
var mpegBitrates = [3][16]int{
	{0, 32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384},
	{0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320},
	{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160},
}

func parseMPEGFrame(b []byte) mpegFrame {
	f := bitFields{b: b}
	sync, halvings, layer := f.uint(11), [4]int{2, -1, 1, 0}[f.uint(2)], 4-f.uint(2)
	f.skip(1)
	bitrate, rate, padding := f.uint(4), [4]int{44_100, 48_000, 32_000}[f.uint(2)], f.uint(2)>>1
	mono := f.uint(2) == 3
	if f.short || sync != 0x7FF || halvings < 0 || layer != 2 && layer != 3 || rate == 0 || mpegBitrates[0][bitrate] == 0 {
		return mpegFrame{}
	}
	m, table := mpegFrame{layer: layer, rate: rate >> halvings, channels: 2, samples: 1152}, layer-2
	if halvings > 0 {
		table, m.samples = 2, 1152/(layer-1)
	}
	if mono {
		m.channels = 1
	}
	m.size = m.samples/8*1000*mpegBitrates[table][bitrate]/m.rate + padding
	return m
}

func (m mpegFrame) length() int { return m.size }

// format gives MP2 the sample entry of QuickTime. That of MP4 is the same as for MP3, and readers would take it for that.
func (m mpegFrame) format() (audioFormat, error) {
	a := audioFormat{rate: m.rate, channels: m.channels, samples: func([]byte) int64 { return int64(m.samples) }}
	switch {
	case m.size == 0:
		return audioFormat{}, errors.New("unsupported codec MPEG audio that is neither MP2 nor MP3")
	case m.layer == 2:
		a.codec, a.entry = "mp2", ".mp2"
	default:
		a.codec, a.entry, a.config = "mp3", "mp4a", esds(objectMPEG1Audio, nil)
	}
	return a, nil
}

// frameHeader is that of a codec whose frames say their own size and format.
type frameHeader interface {
	length() int // in bytes; 0 = no frame begins here
	format() (audioFormat, error)
}

// framing reads the header at the start of some bytes.
type framing func([]byte) frameHeader

func mpegFraming(b []byte) frameHeader  { return parseMPEGFrame(b) }
func dolbyFraming(b []byte) frameHeader { return parseDolbyFrame(b) }

// g711Format is that of ITU-T G.711, with one byte a sample. The codec is "alaw" or "ulaw", in WebCodecs as in QuickTime.
func g711Format(codec string, rate, channels int) (audioFormat, error) {
	if rate < 1 || rate > math.MaxUint16 || channels < 1 || channels > 2 {
		return audioFormat{}, fmt.Errorf("unsupported codec G.711 with %d channels at %d Hz", channels, rate)
	}
	samples := func(packet []byte) int64 { return int64(len(packet) / channels) }
	return audioFormat{codec: codec, rate: rate, channels: channels, entry: codec, samples: samples}, nil
}
