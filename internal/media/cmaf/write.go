package cmaf

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// The sizes of what AppendFragment writes besides payloads: once, and for each sample.
const fragmentOverhead, sampleOverhead = 96, 16

// FragmentSize is the number of bytes that AppendFragment appends.
func FragmentSize(samples []Sample) int {
	size := fragmentOverhead + sampleOverhead*len(samples)
	for _, s := range samples {
		size += len(s.Payload)
	}
	return size
}

// version1 is the version in the flags of a box. A tfdt then has a time of 64 bits, and a trun signed offsets.
const version1 = 1 << 24

// runFormat is how a trun lists its samples (section 8.8.8).
type runFormat struct {
	fields     uint32 // the flags of those that each sample has
	key, delta uint32 // the flags of a sample that is a key frame, and of any other (section 8.8.3.1)
}

// AppendFragment encodes one or more samples of a track as a moof and an mdat. The fragment begins at the DTS of the first, and
// the others follow by their durations.
func AppendFragment(b []byte, sequence, track uint32, samples []Sample) []byte {
	const independent, dependent = 0x2000000, 0x1000000
	format := runFormat{trunDuration | trunSize | trunFlags | trunComposition, independent, dependent | sampleNonSync}
	return format.appendFragment(b, sequence, track, samples)
}

// AppendCompactFragment is like AppendFragment, but leaves out the fields that no sample needs. FragmentSize, Shift and DecodeLate
// do not apply to it.
func AppendCompactFragment(b []byte, sequence, track uint32, samples []Sample) []byte {
	format := runFormat{fields: trunDuration | trunSize, delta: sampleNonSync}
	for _, s := range samples {
		if !s.Key {
			format.fields |= trunFlags
		}
		if int32(s.PTS-s.DTS) != 0 {
			format.fields |= trunComposition
		}
	}
	return format.appendFragment(b, sequence, track, samples)
}

// appendFragment runs for every frame, so it computes the sizes first and allocates at most once.
func (f runFormat) appendFragment(b []byte, sequence, track uint32, samples []Sample) []byte {
	const header, mfhd, tfhd, tfdt, emptyTrun = 8, 16, 16, 20, 20 // sizes in bytes
	trun := emptyTrun + len(samples)*4*bits.OnesCount32(f.fields)
	traf := header + tfhd + tfdt + trun
	moof := header + mfhd + traf
	mdat := header
	for _, s := range samples {
		mdat += len(s.Payload)
	}
	b = slices.Grow(b, moof+mdat)
	b = beginBox(b, "moof", moof)
	b = beginBox(b, "mfhd", mfhd, 0, sequence)
	b = beginBox(b, "traf", traf)
	b = beginBox(b, "tfhd", tfhd, tfhdBaseIsMoof, track)
	b = beginBox(b, "tfdt", tfdt, version1, uint32(samples[0].DTS>>32), uint32(samples[0].DTS))
	b = beginBox(b, "trun", trun, version1|trunOffset|f.fields, uint32(len(samples)), uint32(moof+header))
	for _, s := range samples {
		b = f.appendEntry(b, s)
	}
	b = beginBox(b, "mdat", mdat)
	for _, s := range samples {
		b = append(b, s.Payload...)
	}
	return b
}

// appendEntry appends the fields of a sample.
func (f runFormat) appendEntry(b []byte, s Sample) []byte {
	b = append32(b, s.Duration, uint32(len(s.Payload)))
	switch {
	case f.fields&trunFlags == 0:
	case s.Key:
		b = append32(b, f.key)
	default:
		b = append32(b, f.delta)
	}
	if f.fields&trunComposition != 0 {
		b = append32(b, uint32(s.PTS-s.DTS))
	}
	return b
}

// beginBox appends the header of a box, and its first fields.
func beginBox(b []byte, name string, size int, fields ...uint32) []byte {
	b = append(append32(b, uint32(size)), name...)
	return append32(b, fields...)
}

// Shift adds units to the timestamps of a fragment that AppendFragment has written. The result is head followed by rest, which
// aliases the fragment.
func Shift(fragment []byte, units int64) (head, rest []byte) {
	const time, end = 60, 68 // of the tfdt
	shifted := max(int64(binary.BigEndian.Uint64(fragment[time:]))+units, 0)
	return binary.BigEndian.AppendUint64(fragment[:time:time], uint64(shifted)), fragment[end:]
}
