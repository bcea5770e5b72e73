package silence

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/bits"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
)

// Each codec's function returns a frame of so many samples at a rate, or nil.

// The elements of an AAC frame (ISO/IEC 14496-3, table 4.85), and those of each channel configuration (table 1.19).
const single, pair, lowFrequency, end = 0, 1, 3, 7

var aacElements = map[uint8][]uint64{
	1: {single}, 2: {pair}, 3: {single, pair}, 4: {single, pair, single}, 5: {single, pair, pair},
	6: {single, pair, pair, lowFrequency}, 7: {single, pair, pair, pair, lowFrequency},
	11: {single, pair, pair, single, lowFrequency}, 12: {single, pair, pair, pair, lowFrequency},
}

// aac makes channels without any band. A decoder of HE-AAC upsamples a frame that lacks the extension.
func aac(config []byte) (frame []byte, samples, rate int) {
	var c mpeg4audio.AudioSpecificConfig
	if c.Unmarshal(config) != nil || aacElements[c.ChannelConfig] == nil {
		return nil, 0, 0
	}
	frame = make([]byte, 40)
	pos := 0
	var instances [end]uint64
	channel := func() {
		bits.WriteBitsUnsafe(frame, &pos, 100, 8) // global_gain
		pos += 11 + 3                             // a long window with max_sfb 0; no pulses, TNS or gain control
	}
	for _, element := range aacElements[c.ChannelConfig] {
		bits.WriteBitsUnsafe(frame, &pos, element<<4|instances[element], 7)
		if instances[element]++; element == pair {
			pos++ // no common window
			channel()
		}
		channel()
	}
	bits.WriteBitsUnsafe(frame, &pos, end, 3)
	if samples = 1024; c.FrameLengthFlag {
		samples = 960
	}
	return frame[:(pos+7)/8], samples, c.SampleRate
}

// celt makes 20 ms of CELT with the silence flag for each stream. All but the last state their length (RFC 6716, appendix B).
func celt(dOps []byte) (frame []byte, samples, rate int) {
	const family, streamCount = 10, 11
	streams := 1
	if len(dOps) > streamCount && dOps[family] != 0 {
		streams = max(int(dOps[streamCount]), 1)
	}
	return append(bytes.Repeat([]byte{0xf8, 2, 0xff, 0xfe}, streams-1), 0xf8, 0xff, 0xfe), 960, 48000
}

// mp3 makes a frame of 32 kbit/s whose side information is all zeros (ISO/IEC 11172-3 and 13818-3, section 2.4.1).
func mp3(sampleRate, channels int) (frame []byte, samples, rate int) {
	i := slices.Index([]int{44100, 48000, 32000, 22050, 24000, 16000, 11025, 12000, 8000}, sampleRate)
	if i < 0 {
		return nil, 0, 0
	}
	samples, bitrate := 1152, byte(1)
	if i >= 3 {
		samples, bitrate = 576, 4
	}
	frame = make([]byte, samples*32000/8/sampleRate)
	frame[0], frame[1], frame[2] = 0xff, []byte{0xfb, 0xf3, 0xe3}[i/3], bitrate<<4|byte(i%3)<<2
	if channels == 1 {
		frame[3] = 0xc0
	}
	return frame, samples, sampleRate
}

// flac makes a constant subframe of 0 for each channel (RFC 9639, section 9).
func flac(dfLa []byte) (frame []byte, samples, rate int) {
	const headers, streamInfo = 8, 34
	if len(dfLa) < headers+streamInfo {
		return nil, 0, 0
	}
	info := dfLa[headers:]
	format := binary.BigEndian.Uint32(info[10:])
	samples, rate = int(binary.BigEndian.Uint16(info[2:])), int(format>>12)
	channels, depth := int(format>>9&7)+1, int(format>>4&31)+1
	if samples == 0 {
		return nil, 0, 0
	}
	// The rate and the depth are those of the stream, and the size of the block follows its number.
	frame = binary.BigEndian.AppendUint16([]byte{0xff, 0xf8, 0x70, byte(channels-1) << 4, 0}, uint16(samples-1))
	frame = append(frame, byte(crc(frame, 0x0700)>>8))
	frame = append(frame, make([]byte, (channels*(8+depth)+7)/8)...)
	return binary.BigEndian.AppendUint16(frame, crc(frame, 0x8005)), samples, rate
}

// crc computes a checksum of up to 16 bits. The polynomial and the result are aligned to the left.
func crc(b []byte, polynomial uint16) (sum uint16) {
	for _, c := range b {
		sum ^= uint16(c) << 8
		for range 8 {
			sum = sum<<1 ^ sum>>15*polynomial
		}
	}
	return sum
}
