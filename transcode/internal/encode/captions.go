package encode

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/sei"
)

// Captions go around ffmpeg, from each frame of the source to the frame with its time. ffmpeg's decoder misses those that follow
// the slices, where OBS puts them, and its encoders join those of a frame into one message, which holds only 31 pairs.

// captionsOf returns the captions in a frame of a track, as SEI units of H.264 with lengths of 4 bytes; nil = it has none.
func captionsOf(track *cmaf.Init, frame []byte) (units []byte) {
	for _, message := range registeredData(track, frame) {
		if cea608.IsCaptionData(message) {
			unit := sei.H264Unit(sei.RegisteredData, message)
			units = append(binary.BigEndian.AppendUint32(units, uint32(len(unit))), unit...)
		}
	}
	return units
}

// registeredData returns the messages of ITU-T T.35 in a frame. VP9 has none.
func registeredData(track *cmaf.Init, frame []byte) (messages [][]byte) {
	name := codecs[track.Format()].config
	if name == "av1C" {
		return av1RegisteredData(frame)
	}
	// The offsets of lengthSizeMinusOne (ISO/IEC 14496-15, sections 5.3.3.1 and 8.3.3.1).
	at, hasNALUnits := map[string]int{"avcC": 4, "hvcC": 21}[name]
	config := track.EntryBox(name)
	if !hasNALUnits || len(config) <= at {
		return nil
	}
	for kind, message := range sei.InFrame(frame, int(config[at]&3)+1, name == "hvcC") {
		if kind == sei.RegisteredData {
			messages = append(messages, message)
		}
	}
	return messages
}

// av1RegisteredData reads the metadata OBUs of a temporal unit (AV1, sections 5.3 and 5.8.2).
func av1RegisteredData(frame []byte) (messages [][]byte) {
	const metadata, t35, trailingBits = 5, 4, 0x80
	var units av1.Bitstream
	_ = units.Unmarshal(frame) // it keeps those before a damaged one, and ffmpeg judges the frame
	for _, obu := range units {
		if len(obu) > 2 && obu[0]>>3 == metadata && obu[1] == t35 {
			messages = append(messages, bytes.TrimSuffix(bytes.TrimRight(obu[2:], "\x00"), []byte{trailingBits}))
		}
	}
	return messages
}

// withCaptions puts the units of captionsOf before the first slice of a frame of H.264 (section 7.4.1.2.3).
func withCaptions(frame, units []byte) []byte {
	if len(units) == 0 {
		return frame
	}
	at := 0
	for len(frame)-at > 4 {
		size, kind := binary.BigEndian.Uint32(frame[at:]), h264.NALUType(frame[at+4]&0x1F)
		if kind == h264.NALUTypeNonIDR || kind == h264.NALUTypeIDR || uint64(size) > uint64(len(frame)-at-4) {
			break
		}
		at += 4 + int(size)
	}
	return slices.Concat(frame[:at], units, frame[at:])
}
