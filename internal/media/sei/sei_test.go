package sei

import (
	"bytes"
	"encoding/binary"
	"testing"
)

// FuzzMessages reads any bytes as a frame, and then writes them as a message and reads that back.
func FuzzMessages(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x06\x06\x04\x02ab\x80"))
	f.Add([]byte("\x00\x00\x00\x00\x01\x00\x00\x03\x00\x00"))
	f.Add(bytes.Repeat([]byte{0xFF}, 255))
	f.Add(make([]byte, 600))
	f.Fuzz(func(t *testing.T, data []byte) {
		for lengthSize := 1; lengthSize <= 4; lengthSize++ {
			for _, message := range InFrame(data, lengthSize, lengthSize%2 == 1) {
				if len(message) > len(data) {
					t.Fatalf("a message of %d bytes in %d", len(message), len(data))
				}
			}
		}
		unit := H264Unit(RegisteredData, data)
		for last := range byte(3) {
			if bytes.Contains(unit, []byte{0, 0, last}) {
				t.Fatalf("the unit %x has a start code", unit)
			}
		}
		found := 0
		for kind, message := range InFrame(append(binary.BigEndian.AppendUint32(nil, uint32(len(unit))), unit...), 4, false) {
			if found++; kind != RegisteredData || !bytes.Equal(message, data) {
				t.Errorf("%x came back as %x, of type %d", data, message, kind)
			}
		}
		if found != 1 {
			t.Errorf("%d messages in %x", found, unit)
		}
	})
}
