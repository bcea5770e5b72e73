package media

import (
	"errors"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/bits"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// av1CFields is the size of what precedes the OBUs in an av1C box.
const av1CFields = 4

// av1Codec reads the content of an av1C box.
func av1Codec(av1C []byte) (codecs.Codec, error) {
	units, _ := splitOBUs(av1C[min(av1CFields, len(av1C)):])
	if len(units) == 0 || av1.OBUType(units[0][0]>>3) != av1.OBUTypeSequenceHeader {
		return nil, errors.New("AV1 parameters: no sequence header")
	}
	return &codecs.AV1{SequenceHeader: units[0]}, nil
}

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

// av1CParents are the boxes around an av1C, with the size of their own fields.
var av1CParents = map[string]int{"moov": 0, "trak": 0, "mdia": 0, "minf": 0, "stbl": 0, "stsd": 8, "av01": videoEntry}

// restoreSequenceHeaders puts the encoder's headers, one after the other, into the av1C boxes that the library has written.
func restoreSequenceHeaders(init []byte, headers *[][]byte) (out []byte) {
	for name, content := range boxes(init) {
		if n, ok := av1CParents[name]; ok {
			content = slices.Concat(content[:n], restoreSequenceHeaders(content[n:], headers))
		} else if name == "av1C" {
			obu, _ := av1.Bitstream((*headers)[:1]).Marshal() // the library has accepted its first byte
			content, *headers = slices.Concat(content[:av1CFields], obu), (*headers)[1:]
		}
		out = append(out, box(name, content)...)
	}
	return out
}
