package cmaf

import (
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
)

// entryStart begins each sample entry: six reserved bytes, and the number of its data reference (section 8.5.2).
var entryStart = be16(0, 0, 0, 1)

// VideoEntry encodes a visual sample entry around its boxes (section 12.1.3).
func VideoEntry(format string, width, height uint16, boxes []byte) []byte {
	const predefined, dpi72, framesPerSample, compressorName, colourDepth = 16, 72 * one, 1, 32, 24
	return Box(format, entryStart, make([]byte, predefined), be16(width, height), be32(dpi72, dpi72, 0), be16(framesPerSample),
		make([]byte, compressorName), be16(colourDepth, 0xffff), boxes)
}

// AudioEntry encodes an audio sample entry around its boxes (section 12.2.3). A rate that does not fit is left to the codec's box.
func AudioEntry(format string, channels, rate int, boxes []byte) []byte {
	const sampleSize = 16
	if rate >= 1<<16 {
		rate = 0
	}
	return Box(format, entryStart, be32(0, 0), be16(uint16(channels), sampleSize, 0, 0), be32(uint32(rate)*one), boxes)
}

// SetVideoBox replaces a box in an entry that VideoEntry has written, or adds it at the end. Copies of t keep their entry.
func (t *TrackHeader) SetVideoBox(name string, content []byte) {
	var boxes []byte
	replaced := false
	for other, kept := range Boxes(t.Entry[videoFields:]) {
		if other == name {
			kept, replaced = content, true
		}
		boxes = append(boxes, Box(other, kept)...)
	}
	if !replaced {
		boxes = append(boxes, Box(name, content)...)
	}
	t.Entry = Box(string(t.Entry[4:8]), t.Entry[8:videoFields], boxes)
}

// VideoBox returns the content of a box in the entry of video, or nil.
func (t *TrackHeader) VideoBox(name string) []byte {
	return Child(t.Entry[min(videoFields, len(t.Entry)):], name)
}

// BitrateBox encodes a btrt with a maximum and average bitrate, and no size of a decoding buffer (section 8.5.2).
func BitrateBox(bitrate uint32) []byte { return Box("btrt", be32(0, bitrate, bitrate)) }

// sized returns a NAL unit after its length, as decoder configurations have it.
func sized(unit []byte) []byte { return append(be16(uint16(len(unit))), unit...) }

// AVCConfig encodes the content of an avcC for a valid SPS, and NAL lengths of 4 bytes (ISO/IEC 14496-15, section 5.3.3.1).
func AVCConfig(sps, pps []byte) []byte {
	const version, fourByteLengths, oneSPS, onePPS = 1, 0xfc | 3, 0xe0 | 1, 1
	profileAndLevel := sps[1:4]
	return slices.Concat([]byte{version}, profileAndLevel, []byte{fourByteLengths, oneSPS}, sized(sps), []byte{onePPS}, sized(pps))
}

// HEVCConfig encodes the content of an hvcC for NAL lengths of 4 bytes (ISO/IEC 14496-15, section 8.3.3.1). parsed is of sps.
//
// Three fields stay as the first release wrote them, see [Style], although they can differ from the SPS, which decoders go by: the
// tier is Main, there are two temporal layers, and the constraint flags are copied without regard to emulation prevention bytes.
func HEVCConfig(vps, sps, pps []byte, parsed *h265.SPS) []byte {
	const version, noSegmentation, anyParallelism, noFrameRate, twoLayers, fourByteLengths = 1, 0xf000, 0xfc, 0, 2 << 3, 3
	profile := parsed.ProfileTierLevel
	var compatible uint32
	for i, flag := range profile.GeneralProfileCompatibilityFlag {
		compatible |= uint32(bit(flag)) << (31 - i)
	}
	constraints := sps[7:13]
	sampling := []byte{0xfc | byte(parsed.ChromaFormatIdc), 0xf8 | byte(parsed.BitDepthLumaMinus8), 0xf8 | byte(parsed.BitDepthChromaMinus8)}
	array := func(kind h265.NALUType, unit []byte) []byte {
		return slices.Concat([]byte{byte(kind)}, be16(1), sized(unit))
	}
	const arrays = 3
	return slices.Concat([]byte{version, profile.GeneralProfileIdc}, be32(compatible), constraints, []byte{profile.GeneralLevelIdc},
		be16(noSegmentation), []byte{anyParallelism}, sampling, be16(noFrameRate), []byte{twoLayers | fourByteLengths, arrays},
		array(h265.NALUType_VPS_NUT, vps), array(h265.NALUType_SPS_NUT, sps), array(h265.NALUType_PPS_NUT, pps))
}

// AV1Config encodes the content of an av1C (AV1 in ISOBMFF, section 2.3.3). obu is the parsed sequence header, with a size field.
func AV1Config(obu []byte, parsed *av1.SequenceHeader) []byte {
	const markerAndVersion, noPresentationDelay = 0x81, 0
	c := parsed.ColorConfig
	format := bit(parsed.SeqTier[0])<<7 | bit(c.HighBitDepth)<<6 | bit(c.TwelveBit)<<5 | bit(c.MonoChrome)<<4 |
		bit(c.SubsamplingX)<<3 | bit(c.SubsamplingY)<<2 | byte(c.ChromaSamplePosition)
	return append([]byte{markerAndVersion, parsed.SeqProfile<<5 | parsed.SeqLevelIdx[0], format, noPresentationDelay}, obu...)
}

// VP9Config encodes the content of a vpcC, whose level and colours are not those of the stream (VP in ISOBMFF, section 2.2).
func VP9Config(profile, bitDepth, subsampling uint8, fullRange bool) []byte {
	const level1, primaries, transfer, matrix, noInitData = 10, 0, 0, 0, 0
	return slices.Concat(be32(version1), []byte{profile, level1, bitDepth<<4 | subsampling<<1 | bit(fullRange), primaries, transfer, matrix},
		be16(noInitData))
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}
