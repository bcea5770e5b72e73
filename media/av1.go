package media

import "github.com/bluenviron/mediacommon/v2/pkg/bits"

// av1CFields is the size of what precedes the OBUs in an av1C box.
const av1CFields = 4

// plainSequenceHeader removes the timing, the decoder model and the display delay from a sequence header without a size field (AV1,
// section 5.5). The library rejects the last two, and SVT-AV1 writes a display delay. It returns nil if the header is truncated.
func plainSequenceHeader(obu []byte) []byte {
	out, from, to, short := make([]byte, len(obu)+1), 0, 0, false
	read := func(n int) int {
		v, err := bits.ReadBits(obu, &from, n)
		short = short || err != nil
		return int(v)
	}
	keep := func(n int) int {
		v := read(n)
		if !short {
			bits.WriteBitsUnsafe(out, &to, uint64(v), n)
		}
		return v
	}
	if reduced := keep(8+5)&1 == 1; reduced {
		return obu
	}
	delayBits := 0    // of the decoder model; 0 = there is none
	if read(1) == 1 { // timing_info
		read(64)
		if read(1) == 1 { // equal_picture_interval
			_, _ = bits.ReadGolombUnsigned(obu, &from) // the next read notices the end
		}
		if read(1) == 1 { // decoder_model_info
			delayBits = read(5) + 1
			read(32 + 5 + 5)
		}
	}
	displayDelay := read(1) == 1
	to += 2                 // both flags are 0
	for range keep(5) + 1 { // operating points
		if level := keep(12+5) & 31; level > 7 {
			keep(1) // tier
		}
		if delayBits > 0 && read(1) == 1 {
			read(2 * delayBits)
			read(1)
		}
		if displayDelay && read(1) == 1 {
			read(4)
		}
	}
	if short {
		return nil
	}
	for from < 8*len(obu) {
		keep(1)
	}
	return out[:(to+7)/8]
}
