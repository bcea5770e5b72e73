package media

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/vp9"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// VideoCodec is the codec of a [Stream].
type VideoCodec int

// The codecs that a [Stream] takes.
const (
	H264 VideoCodec = iota + 1
	H265
	AV1
	VP9
)

const (
	// maxUnits bounds the NAL units or OBUs of a frame. Some encoders make a slice for each network packet.
	maxUnits = 8192
	// maxParameters bounds the parameter sets of a track, in bytes. They are part of every catalog.
	maxParameters = 16 << 10
)

var (
	errParameters = fmt.Errorf("parameter sets of more than %d bytes", maxParameters)
	errUnits      = fmt.Errorf("a frame of more than %d NAL units", maxUnits)
)

// Split cuts a frame as MP4 and RTMP have it into the units that [Stream.WriteVideo] takes. They may alias frame.
func (c VideoCodec) Split(frame []byte) (units [][]byte, err error) { return c.splitSized(frame, 4) }

// splitSized is [VideoCodec.Split] for NAL units whose lengths have from 1 to 4 bytes, as an avcC or hvcC says. Some encoders put
// start codes between the units, inside one length or without any. No NAL unit contains one, so they are cut there, too.
func (c VideoCodec) splitSized(frame []byte, lengthSize int) (units [][]byte, err error) {
	switch {
	case len(frame) == 0:
		return nil, nil
	case c == VP9:
		return [][]byte{frame}, nil
	case c == AV1:
		return splitOBUs(frame)
	case lengthSize < 1 || lengthSize > 4:
		return nil, fmt.Errorf("NAL lengths of %d bytes", lengthSize)
	}
	f := cmaf.Fields{Rest: frame}
	for len(f.Rest) >= lengthSize && len(units) <= maxUnits {
		units = appendUnits(units, f.Take(int(min(f.Uint(lengthSize), MaxFrame+1))))
	}
	if f.Short || len(units) <= maxUnits && len(bytes.Trim(f.Rest, "\x00")) > 0 {
		if !bytes.HasPrefix(bytes.TrimPrefix(frame, []byte{0}), startCode) && !bytes.HasPrefix(frame, startCode) {
			return nil, errors.New("a NAL unit is longer than its frame")
		}
		units = appendUnits(nil, frame)
	}
	if len(units) > maxUnits {
		return nil, errUnits
	}
	return units, nil
}

// splitOBUs returns OBUs without their size fields.
func splitOBUs(b []byte) (units [][]byte, err error) {
	const hasExtension, hasSize = 4, 2
	for len(b) > 0 {
		if b[0]&hasExtension != 0 || len(units) == maxUnits {
			return nil, errors.New("invalid or layered AV1 frame")
		}
		if b[0]&hasSize == 0 { // the last one needs none (AV1 in ISOBMFF, section 2.4)
			return append(units, b), nil
		}
		size, n := binary.Uvarint(b[1:])
		if n <= 0 || size > uint64(len(b)-1-n) {
			return nil, errors.New("an OBU is longer than its frame")
		}
		units = append(units, append([]byte{b[0] &^ hasSize}, b[1+n:][:size]...))
		b = b[1+n:][size:]
	}
	return units, nil
}

func (c VideoCodec) format() format {
	switch c {
	case H264:
		return new(nalUnits)
	case H265:
		return &nalUnits{parameterSets: parameterSets{hevc: true}}
	case AV1:
		return new(obus)
	case VP9:
		return new(vp9Frames)
	}
	return nil
}

// format turns the frames that encoders send into samples of an MP4.
type format interface {
	// take returns a sample, nil if units are parameters alone, and whether decoding can begin there. codec is nil unless it
	// has changed.
	take(units [][]byte) (payload []byte, key bool, codec codecs.Codec, err error)
}

// nalUnits is H.264 or H.265. Each key frame gets the parameter sets in use: they may change within a track, and ffmpeg reads
// only the first init segment of a playlist.
type nalUnits struct {
	parameterSets
	described [][]byte // the parameter sets of the last codec
	unsent    bool     // some have changed since the last frame
	marks     bool     // the stream has had an IDR picture or a recovery point
	flagged   bool     // the container calls the next frame a key frame
}

func (f *nalUnits) take(units [][]byte) (payload []byte, key bool, codec codecs.Codec, err error) {
	var params, frame [][]byte
	for _, u := range units {
		if len(u) == 0 || f.delimits(u) {
			continue
		}
		if _, ok := f.kind(u); ok && (!f.hevc || baseLayer(u)) {
			params = append(params, u)
		} else {
			frame = append(frame, u)
		}
	}
	changed, err := f.keep(params)
	if err != nil {
		return nil, false, nil, err
	}
	f.unsent = f.unsent || changed
	if slice := slices.IndexFunc(frame, f.isSlice); slice < 0 {
		frame = nil
	} else if key = f.isKey(frame, len(params) > 0); key {
		f.activate(frame[slice])
	}
	if key || f.unsent {
		var now codecs.Codec
		// Within a group no other track can start.
		if params, now = f.inUse(); (key || f.described == nil) && !slices.EqualFunc(params, f.described, bytes.Equal) {
			f.described, codec = params, now
		}
	}
	if frame == nil {
		return nil, false, codec, nil
	}
	f.unsent = false
	payload, err = h264.AVCC(slices.Concat(params, frame)).Marshal() // H.265 has the same length prefixes
	return payload, key, codec, err
}

// isKey says whether decoding can begin at a frame. Some broadcasters mark nothing: there decoders begin at an I frame that has
// parameter sets before it.
func (f *nalUnits) isKey(frame [][]byte, hasParameters bool) bool {
	marked := randomAccess(frame, f.hevc)
	f.marks = f.marks || marked
	return marked || !f.hevc && (f.flagged || !f.marks && hasParameters) && intraPicture(frame)
}

func (f *nalUnits) isSlice(unit []byte) bool {
	if f.hevc {
		return h265.NALUType(unit[0]>>1&0x3F) < h265.NALUType_VPS_NUT
	}
	return h264.NALUType(unit[0]&0x1F) <= h264.NALUTypeIDR
}

func (f *nalUnits) delimits(unit []byte) bool {
	if f.hevc {
		return h265.NALUType(unit[0]>>1&0x3F) == h265.NALUType_AUD_NUT
	}
	return h264.NALUType(unit[0]&0x1F) == h264.NALUTypeAccessUnitDelimiter
}

// obus is AV1.
type obus struct{ sequence []byte }

func (f *obus) take(units [][]byte) (payload []byte, key bool, codec codecs.Codec, err error) {
	var picture av1.Bitstream
	frames := false
	for _, u := range units {
		if len(u) == 0 {
			continue
		}
		switch kind := av1.OBUType(u[0] >> 3 & 0xF); kind {
		case av1.OBUTypeTemporalDelimiter: // an MP4 has none (AV1 in ISOBMFF, section 2.4)
			continue
		case av1.OBUTypeSequenceHeader:
			if len(u) > maxParameters {
				return nil, false, nil, errParameters
			}
			key = true // which stands before each key frame
			if !bytes.Equal(f.sequence, u) {
				f.sequence = bytes.Clone(u)
				codec = &codecs.AV1{SequenceHeader: f.sequence}
			}
		default:
			frames = true
		}
		picture = append(picture, u)
	}
	if !frames {
		return nil, false, codec, nil
	}
	payload, err = picture.Marshal()
	return payload, key, codec, err
}

// vp9Frames is VP9.
type vp9Frames struct{ known codecs.VP9 }

func (f *vp9Frames) take(units [][]byte) (payload []byte, key bool, codec codecs.Codec, err error) {
	if len(units) != 1 || len(units[0]) == 0 {
		return nil, false, nil, nil
	}
	var head vp9.Header
	if err := head.Unmarshal(units[0]); err != nil {
		return nil, false, nil, err
	}
	if key = !head.NonKeyFrame && !head.ShowExistingFrame; key {
		now := codecs.VP9{Width: head.Width(), Height: head.Height(), Profile: head.Profile, ChromaSubsampling: head.ChromaSubsampling()}
		if head.ColorConfig != nil {
			now.BitDepth, now.ColorRange = head.ColorConfig.BitDepth, head.ColorConfig.ColorRange
		}
		if now != f.known {
			f.known, codec = now, &now
		}
	}
	return units[0], key, codec, nil
}
