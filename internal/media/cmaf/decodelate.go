package cmaf

import (
	"encoding/binary"
	"slices"
)

// DecodeLate moves the start of a fragment that AppendFragment has written as close to its presentation as it can: its first
// samples are decoded step units apart, and none after it is shown. Presentation times and the end of the fragment stay. The result
// is head followed by rest, which aliases the fragment.
func DecodeLate(fragment []byte, step int64) (head, rest []byte) {
	const (
		time, count, samples = 60, 80, fragmentOverhead - 8 // where tfdt and trun have them
		duration, offset     = 0, 12                        // within a sample
	)
	be := binary.BigEndian
	n := int64(be.Uint32(fragment[count:]))
	size := samples + sampleOverhead*n
	head = slices.Clone(fragment[:size])
	dts, pts := make([]int64, n+1), make([]int64, n)
	dts[0] = int64(be.Uint64(head[time:]))
	for i := range n {
		s := head[samples+sampleOverhead*i:]
		dts[i+1], pts[i] = dts[i]+int64(be.Uint32(s[duration:])), dts[i]+int64(int32(be.Uint32(s[offset:])))
	}
	start := dts[n] - n*step
	for i := range n {
		start = min(start, pts[i]-i*step)
	}
	for i := n - 1; i >= 0; i-- {
		s := head[samples+sampleOverhead*i:]
		dts[i] = max(dts[i], start+i*step)
		be.PutUint32(s[duration:], uint32(dts[i+1]-dts[i]))
		be.PutUint32(s[offset:], uint32(pts[i]-dts[i]))
	}
	be.PutUint64(head[time:], uint64(dts[0]))
	return head, fragment[size:]
}
