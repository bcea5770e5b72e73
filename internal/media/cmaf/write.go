package cmaf

import (
	"encoding/binary"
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

// AppendFragment encodes one or more samples of a track as a moof and an mdat. The fragment begins at the DTS of the first, and
// the others follow by their durations.
func AppendFragment(b []byte, sequence, track uint32, samples []Sample) []byte {
	// The flags of a sample: it depends on no other, or it does and is no sync sample (section 8.8.3.1).
	const independent, dependent = 0x2000000, 0x1000000 | sampleNonSync
	const version1 = 1 << 24 // times of 64 bits in a tfdt, signed offsets in a trun
	size := FragmentSize(samples)
	moof := fragmentOverhead - 8 + sampleOverhead*len(samples)
	b = slices.Grow(b, size)
	put := func(values ...uint32) {
		for _, v := range values {
			b = binary.BigEndian.AppendUint32(b, v)
		}
	}
	header := func(name string, size int) {
		put(uint32(size))
		b = append(b, name...)
	}
	header("moof", moof)
	header("mfhd", 16)
	put(0, sequence)
	header("traf", moof-24)
	header("tfhd", 16)
	put(tfhdBaseIsMoof, track)
	header("tfdt", 20)
	put(version1, uint32(samples[0].DTS>>32), uint32(samples[0].DTS))
	header("trun", moof-68)
	put(version1|trunOffset|trunDuration|trunSize|trunFlags|trunComposition, uint32(len(samples)), uint32(moof+8))
	for _, s := range samples {
		flags := uint32(dependent)
		if s.Key {
			flags = independent
		}
		put(s.Duration, uint32(len(s.Payload)), flags, uint32(s.PTS-s.DTS))
	}
	header("mdat", size-moof)
	for _, s := range samples {
		b = append(b, s.Payload...)
	}
	return b
}

// Shift adds units to the timestamps of a fragment that AppendFragment has written. The result is head followed by rest, which
// aliases the fragment.
func Shift(fragment []byte, units int64) (head, rest []byte) {
	const time, end = 60, 68 // of the tfdt
	shifted := max(int64(binary.BigEndian.Uint64(fragment[time:]))+units, 0)
	return binary.BigEndian.AppendUint64(fragment[:time:time], uint64(shifted)), fragment[end:]
}
