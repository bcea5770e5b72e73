package aligned

import (
	"encoding/binary"

	"golang.org/x/crypto/cryptobyte"
)

// parameterSets returns those of an avcC box as they would stand in a sample (ISO 14496-15, section 5.3.3); nil = it has none, or
// lengths of another size than four bytes. Key frames repeat them, because ffmpeg 5.1 reads only a playlist's first init segment,
// which may be that of the source or of another worker.
func parameterSets(avcC []byte) (units []byte) {
	in := cryptobyte.String(avcC)
	if !in.Skip(5) || avcC[4]&3 != 3 {
		return nil
	}
	for _, mask := range []uint8{0x1f, 0xff} { // of the counts of sequence and picture parameter sets
		var count uint8
		var unit cryptobyte.String
		in.ReadUint8(&count)
		for count &= mask; count > 0 && in.ReadUint16LengthPrefixed(&unit); count-- {
			units = append(binary.BigEndian.AppendUint32(units, uint32(len(unit))), unit...)
		}
	}
	return units
}
