package media

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

const (
	// MaxTracks bounds the tracks of a broadcast. Some readers refuse a catalog with more.
	MaxTracks = 64
	// MaxFrame bounds a video frame, in bytes.
	MaxFrame = 16 << 20
)

var errTracks = fmt.Errorf("more than %d tracks", MaxTracks)

// Track describes one stream of pictures or sound. A source that changes its format describes it anew.
type Track struct {
	Video     bool
	Codec     string // as browsers name it, such as "avc1.64001e"
	Timescale uint32 // units of time in a second

	Width, Height        int     // of pictures
	FrameRate            float64 // 0 = unknown
	SampleRate, Channels int     // of sound

	Rotation int  // by how many degrees the pictures are turned clockwise to be shown: 0, 90, 180 or 270
	Flip     bool // after that, left and right are swapped

	PixelAspect Ratio  // the shape of a pixel; zero = square
	Colour      Colour // of video
	Language    string // of audio, as in BCP 47, such as "en"; "" = unknown

	// Description is what a decoder needs beside the samples: avcC, hvcC, AudioSpecificConfig or OpusHead; nil for some codecs.
	Description []byte
	// Init is the head (ftyp and moov) of an MP4 with this track alone.
	Init []byte

	header cmaf.TrackHeader // what Init encodes

	profile    string // of H.264 or H.265, with chroma format and bit depth
	interlaced bool   // frames of H.264 may come as two fields
	reorder    int    // see reorderOf

	timelines timelines // of its source, when the track was listed
}

// continues says whether a player of another track can go on with the samples of t: at most their parameter sets differ, and key
// frames carry those.
func (t *Track) continues(o *Track) bool {
	return bytes.Equal(t.Init, o.Init) || t.profile != "" && t.profile == o.profile && t.Timescale == o.Timescale &&
		t.Width == o.Width && t.Height == o.Height && t.Rotation == o.Rotation && t.Flip == o.Flip &&
		t.PixelAspect == o.PixelAspect && t.Colour == o.Colour
}

// Sample is one picture, or one packet of sound. Pictures come in the order in which they are decoded.
type Sample struct {
	DTS, PTS int64 // when it is decoded and shown, in units of the track's timescale
	Duration uint32
	Key      bool   // decoding can begin here
	Payload  []byte // as in an MP4: H.264 and H.265 with length prefixes

	// Delay is how long the source held it back, to send it together with later samples.
	Delay time.Duration
	// Captured is the time of PTS by a clock that the sender has for all tracks. Only the sample after a [Stream.Report] has it.
	Captured time.Time

	events    []sourceEvent // those that a Writer publishes with the sample
	sourcePTS int64         // the PTS as the Writer got it
}

// Sink takes what a source brings. Its errors end the source.
type Sink interface {
	// Tracks lists all tracks, before the first sample and when one of them changes.
	Tracks(all []*Track) error
	// Sample is called with one of the tracks that were listed last.
	Sample(t *Track, s Sample) error
}

// Skipper is a [Sink] that wants to know which video and audio a source leaves out, because browsers do not play it.
type Skipper interface {
	Skip(reason error)
}

// skip names a track of video or audio that is left out.
func skip(to Sink, reason error) {
	switch s := to.(type) {
	case Warner:
		warn(to, WarnTrack, Advice(ErrCodec), "%v", reason)
	case Skipper:
		s.Skip(reason)
	}
}

// skipData names a track that is neither video nor audio.
func skipData(to Sink, name string) {
	const advice = `only video, audio, SCTE-35 and ID3 are carried, and ffmpeg leaves out data with "-sn -dn"`
	warn(to, WarnTrack, advice, "%s", name)
}

func (t *Track) kind() string {
	if t.Video {
		return "video"
	}
	return "audio"
}

// Time converts units of the track's timescale.
func (t *Track) Time(units int64) time.Duration {
	return time.Duration(rescale(units, int64(t.Timescale), int64(time.Second)))
}

// Units converts to the track's timescale, rounding to the nearest unit.
func (t *Track) Units(d time.Duration) int64 {
	halves := rescale(int64(d), int64(time.Second), 2*int64(t.Timescale))
	return halves - halves/2
}

// rescale converts between timescales.
func rescale(n, from, to int64) int64 { return n/from*to + n%from*to/from }

// newTrack describes a track of pictures.
func newTrack(timescale uint32, codec codecs.Codec) (*Track, error) {
	t := &Track{Video: true, Timescale: timescale}
	switch c := codec.(type) {
	case *codecs.H264:
		var sps h264.SPS
		if err := sps.Unmarshal(c.SPS); err != nil {
			return nil, fmt.Errorf("H.264 parameters: %w", err)
		}
		t.Codec = "avc1." + hex.EncodeToString(c.SPS[1:4])
		t.Width, t.Height, t.FrameRate = sps.Width(), sps.Height(), sps.FPS()
		t.Description = cmaf.AVCConfig(c.SPS, c.PPS)
		t.setVideoEntry("avc1", "avcC", t.Description)
		t.interlaced, t.reorder = !sps.FrameMbsOnlyFlag, reorderOf(&sps)
		t.profile = fmt.Sprint(H264, sps.ProfileIdc, sps.ChromaFormatIdc, sps.BitDepthLumaMinus8, sps.FrameMbsOnlyFlag)
		if v := sps.VUI; v != nil {
			t.setPixelAspect(vuiAspect(v.AspectRatioIdc, v.SarWidth, v.SarHeight))
			t.setColour(Colour{v.ColourPrimaries, v.TransferCharacteristics, v.MatrixCoefficients, v.VideoFullRangeFlag})
		}
	case *codecs.H265:
		var sps h265.SPS
		if err := sps.Unmarshal(c.SPS); err != nil {
			return nil, fmt.Errorf("H.265 parameters: %w", err)
		}
		t.Codec = hevcName(c.SPS)
		t.Width, t.Height, t.FrameRate = sps.Width(), sps.Height(), sps.FPS()
		t.Description = cmaf.HEVCConfig(c.VPS, c.SPS, c.PPS, &sps)
		t.setVideoEntry("hvc1", "hvcC", t.Description)
		for _, n := range sps.MaxNumReorderPics {
			t.reorder = max(t.reorder, int(min(n, maxReorder)))
		}
		t.profile = fmt.Sprint(H265, sps.ProfileTierLevel.GeneralProfileIdc, sps.ChromaFormatIdc, sps.BitDepthLumaMinus8)
		if v := sps.VUI; v != nil {
			t.setPixelAspect(vuiAspect(v.AspectRatioIdc, v.SarWidth, v.SarHeight))
			t.setColour(Colour{v.ColourPrimaries, v.TransferCharacteristics, v.MatrixCoefficients, v.VideoFullRangeFlag})
		}
	case *codecs.AV1:
		var head av1.SequenceHeader
		if err := head.Unmarshal(plainSequenceHeader(c.SequenceHeader)); err != nil {
			return nil, fmt.Errorf("AV1 parameters: %w", err)
		}
		tier := "M"
		if head.SeqTier[0] {
			tier = "H"
		}
		t.Codec = fmt.Sprintf("av01.%d.%02d%s.%02d", head.SeqProfile, head.SeqLevelIdx[0], tier, head.ColorConfig.BitDepth)
		t.Width, t.Height = head.Width(), head.Height()
		obu, _ := av1.Bitstream{c.SequenceHeader}.Marshal() // it only reads the first byte, which was just parsed
		t.Description = cmaf.AV1Config(obu, &head)
		t.setVideoEntry("av01", "av1C", t.Description)
		v := head.ColorConfig
		t.setColour(Colour{uint8(v.ColorPrimaries), uint8(v.TransferCharacteristics), uint8(v.MatrixCoefficients), v.ColorRange})
	case *codecs.VP9:
		t.Codec = fmt.Sprintf("vp09.%02d.%d.%02d", c.Profile, vp9Level(c.Width*c.Height), c.BitDepth)
		t.Width, t.Height = c.Width, c.Height
		t.setVideoEntry("vp09", "vpcC", cmaf.VP9Config(c.Profile, c.BitDepth, c.ChromaSubsampling, c.ColorRange))
	}
	return t, nil
}

// vp9Level is the lowest level, times ten, that has pictures of so many samples at 30 a second (VP9 levels, annex A).
func vp9Level(samples int) int {
	for _, l := range []struct{ level, most int }{{10, 36_864}, {11, 73_728}, {20, 122_880}, {21, 245_760}, {30, 552_960}, {31, 983_040}, {40, 2_228_224}, {50, 8_912_896}} {
		if samples <= l.most {
			return l.level
		}
	}
	return 60
}

// hevcName spells the profile of an H.265 sequence as ISO 14496-15, annex E.3, wants it.
func hevcName(sps []byte) string {
	b := h264.EmulationPreventionRemove(sps)
	if len(b) < 15 { // the library has read more of it
		return "hvc1"
	}
	space := []string{"", "A", "B", "C"}[b[3]>>6]
	tier := []string{"L", "H"}[b[3]>>5&1]
	constraints := slices.Clone(b[8:14])
	for len(constraints) > 0 && constraints[len(constraints)-1] == 0 {
		constraints = constraints[:len(constraints)-1]
	}
	name := fmt.Sprintf("hvc1.%s%d.%X.%s%d", space, b[3]&31, bits.Reverse32(binary.BigEndian.Uint32(b[4:])), tier, b[14])
	for _, c := range constraints {
		name += fmt.Sprintf(".%X", c)
	}
	return name
}
