// Package sei reads and writes the supplemental enhancement information (SEI) of H.264 and H.265.
package sei

import (
	"iter"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
)

// Types of messages, the same in H.264 and H.265.
const RegisteredData, RecoveryPoint = 4, 6

// Messages yields the type and payload of each message in a NAL unit (H.264, section 7.3.2.3), up to one that is cut off. Other
// units than SEI have none. The payloads do not alias the unit.
func Messages(unit []byte, hevc bool) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		b := h264.EmulationPreventionRemove(body(unit, hevc))
		for len(b) > 2 {
			var kind, size int
			kind, b = cutNumber(b)
			size, b = cutNumber(b)
			if size > len(b) || !yield(kind, b[:size:size]) {
				return
			}
			b = b[size:]
		}
	}
}

// InFrame is Messages for a frame whose NAL units each follow a length of lengthSize bytes, from 1 to 4.
func InFrame(frame []byte, lengthSize int, hevc bool) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for b := frame; len(b) > lengthSize; {
			var size uint64
			for _, c := range b[:lengthSize] {
				size = size<<8 | uint64(c)
			}
			b = b[lengthSize:]
			if size > uint64(len(b)) {
				return
			}
			for kind, message := range Messages(b[:size], hevc) {
				if !yield(kind, message) {
					return
				}
			}
			b = b[size:]
		}
	}
}

// body returns what follows the header of an SEI unit; nil = it is another unit.
func body(unit []byte, hevc bool) []byte {
	switch {
	case len(unit) < 2:
	case !hevc && h264.NALUType(unit[0]&0x1F) == h264.NALUTypeSEI:
		return unit[1:]
	case hevc && (h265.NALUType(unit[0]>>1) == h265.NALUType_PREFIX_SEI_NUT || h265.NALUType(unit[0]>>1) == h265.NALUType_SUFFIX_SEI_NUT):
		return unit[2:]
	}
	return nil
}

// cutNumber reads a type or a size, which is the sum of its bytes up to the first that is not 0xFF.
func cutNumber(b []byte) (n int, rest []byte) {
	for i, c := range b {
		n += int(c)
		if c != 0xFF {
			return n, b[i+1:]
		}
	}
	return n, nil
}

func appendNumber(b []byte, n int) []byte {
	for ; n >= 0xFF; n -= 0xFF {
		b = append(b, 0xFF)
	}
	return append(b, byte(n))
}

// H264Unit returns a NAL unit of H.264 with one message.
func H264Unit(kind int, message []byte) []byte {
	const trailingBits, emulationPrevention = 0x80, 3
	raw := append(append(appendNumber(appendNumber(nil, kind), len(message)), message...), trailingBits)
	unit, zeros := []byte{byte(h264.NALUTypeSEI)}, 0
	for _, c := range raw {
		if zeros == 2 && c <= emulationPrevention { // section 7.4.1
			unit, zeros = append(unit, emulationPrevention), 0
		}
		unit = append(unit, c)
		zeros++
		if c != 0 {
			zeros = 0
		}
	}
	return unit
}
