package encode

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// CheckAudio returns why a track of audio cannot be transcoded, or nil.
func CheckAudio(t container.Track) error {
	_, err := audioInput(t.Parsed)
	return err
}

func (e *Encoder) prepareAudio() (err error) {
	e.input, err = audioInput(e.From.Parsed)
	if err != nil {
		return err
	}
	aac := catalog.Rendition{Codec: "mp4a.40.2", SampleRate: ffmpeg.SampleRate, Channels: e.Output.Channels}
	aac.Language = cmp.Or(e.From.Parsed.Language, e.From.Language)
	return e.describe(aac, nil, ffmpeg.SampleRate)
}

// audioInput describes a track by Matroska's codec mappings.
func audioInput(init *cmaf.Init) (in ffmpeg.Input, err error) {
	const waveALaw, waveMuLaw = 6, 7 // RFC 2361, appendix A
	rate, channels := init.Audio()
	in.SampleRate, in.Channels = cmp.Or(rate, ffmpeg.SampleRate), max(channels, 1) // most decoders learn both from their packets
	switch format := init.Format(); format {
	case "Opus":
		return opusInput(init.EntryBox("dOps"))
	case "fLaC":
		const versionAndFlags = 4
		dfLa := init.EntryBox("dfLa")
		in.Codec, in.Config = "A_FLAC", append([]byte("fLaC"), dfLa[min(versionAndFlags, len(dfLa)):]...)
	case "ac-3":
		in.Codec = "A_AC3"
	case "ec-3":
		in.Codec = "A_EAC3"
	case ".mp2":
		in.Codec = "A_MPEG/L2"
	case "alaw":
		in.Codec, in.Config = "A_MS/ACM", waveFormat(waveALaw, in)
	case "ulaw":
		in.Codec, in.Config = "A_MS/ACM", waveFormat(waveMuLaw, in)
	default:
		err = fmt.Errorf("unsupported codec %q: want Opus, FLAC, AC-3, E-AC-3, MP2 or G.711", format)
	}
	return in, err
}

// opusInput turns a dOps into an OpusHead (RFC 7845, section 5.1), which has the same fields in the other byte order. Its
// pre-skip is 0, since decoding begins in mid-stream.
func opusInput(dOps []byte) (ffmpeg.Input, error) {
	const channels, gain, mapping = 1, 8, 10
	if len(dOps) <= mapping || dOps[channels] == 0 {
		return ffmpeg.Input{}, errors.New("the init segment does not describe the Opus track")
	}
	head := slices.Concat([]byte("OpusHead"), []byte{1, dOps[channels], 0, 0}, binary.LittleEndian.AppendUint32(nil, ffmpeg.SampleRate),
		[]byte{dOps[gain+1], dOps[gain]}, dOps[mapping:])
	return ffmpeg.Input{Codec: "A_OPUS", Config: head, SampleRate: ffmpeg.SampleRate, Channels: int(dOps[channels])}, nil
}

// waveFormat returns the WAVEFORMATEX of a codec with one byte a sample.
func waveFormat(tag uint16, in ffmpeg.Input) []byte {
	channels, rate := uint16(in.Channels), uint32(in.SampleRate)
	b, _ := binary.Append(nil, binary.LittleEndian, struct { // it cannot fail, since all fields have a fixed size
		Tag, Channels                   uint16
		Rate, BytesPerSecond            uint32
		BlockAlign, Bits, ExtensionSize uint16
	}{tag, channels, rate, rate * uint32(channels), channels, 8, 0})
	return b
}
