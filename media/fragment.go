package media

import (
	"encoding/binary"
	"math/bits"
)

// The flags of a fragment's boxes, from ISO/IEC 14496-12 §8.8. The highest byte of a box's flags is its version.
const (
	version1       = 1 << 24  // tfdt: the time has 64 bits; trun: composition offsets are signed
	baseIsMoof     = 0x020000 // tfhd
	hasDataOffset  = 0x000001 // trun, like the next four
	hasDurations   = 0x000100
	hasSizes       = 0x000200
	hasSampleFlags = 0x000400
	hasPTSOffsets  = 0x000800
	notSyncSample  = 0x010000 // a sample's flags
)

// The sizes of boxes in bytes. That of a trun lacks the entries of its samples.
const boxHeaderSize, mfhdSize, tfhdSize, tfdtSize, emptyTrunSize = 8, 16, 16, 20, 20

// marshalFragment encodes consecutive samples as a moof and an mdat. It runs for every frame, so it does without the MP4
// library, which writes the same bytes by reflection.
func marshalFragment(sequence uint32, id int, samples []Sample) []byte {
	flags, mdatSize := uint32(version1|hasDataOffset|hasDurations|hasSizes), boxHeaderSize
	for _, s := range samples {
		if !s.Key {
			flags |= hasSampleFlags
		}
		if int32(s.PTS-s.DTS) != 0 {
			flags |= hasPTSOffsets
		}
		mdatSize += len(s.Payload)
	}
	entrySize := 4 * bits.OnesCount32(flags&(hasDurations|hasSizes|hasSampleFlags|hasPTSOffsets))
	trunSize := emptyTrunSize + len(samples)*entrySize
	trafSize := boxHeaderSize + tfhdSize + tfdtSize + trunSize
	moofSize := boxHeaderSize + mfhdSize + trafSize

	b := make([]byte, 0, moofSize+mdatSize)
	b = beginBox(b, "moof", moofSize)
	b = beginBox(b, "mfhd", mfhdSize, 0, sequence)
	b = beginBox(b, "traf", trafSize)
	b = beginBox(b, "tfhd", tfhdSize, baseIsMoof, uint32(id))
	b = beginBox(b, "tfdt", tfdtSize, version1)
	b = binary.BigEndian.AppendUint64(b, uint64(samples[0].DTS))
	b = beginBox(b, "trun", trunSize, flags, uint32(len(samples)), uint32(moofSize+boxHeaderSize))
	for _, s := range samples {
		b = appendTrunEntry(b, flags, s)
	}
	b = beginBox(b, "mdat", mdatSize)
	for _, s := range samples {
		b = append(b, s.Payload...)
	}
	return b
}

// beginBox appends the header of a box, and its first fields.
func beginBox(b []byte, name string, size int, fields ...uint32) []byte {
	b = append(binary.BigEndian.AppendUint32(b, uint32(size)), name...)
	for _, field := range fields {
		b = binary.BigEndian.AppendUint32(b, field)
	}
	return b
}

// appendTrunEntry appends the fields that a trun with these flags has for a sample.
func appendTrunEntry(b []byte, flags uint32, s Sample) []byte {
	b = binary.BigEndian.AppendUint32(b, s.Duration)
	b = binary.BigEndian.AppendUint32(b, uint32(len(s.Payload)))
	if flags&hasSampleFlags != 0 {
		var sampleFlags uint32
		if !s.Key {
			sampleFlags = notSyncSample
		}
		b = binary.BigEndian.AppendUint32(b, sampleFlags)
	}
	if flags&hasPTSOffsets != 0 {
		b = binary.BigEndian.AppendUint32(b, uint32(s.PTS-s.DTS))
	}
	return b
}
