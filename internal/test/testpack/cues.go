package testpack

import (
	"encoding/binary"
	"slices"
)

// Immediate is the PTS of a cue without a splice time.
const Immediate = -1

// Cue is a splice_info_section of SCTE-35. Its times are in units of Clock.
type Cue struct {
	// Signal makes it a time_signal, with a segmentation descriptor of this type. 0 = it is a splice_insert.
	Signal      byte
	ID          uint32
	Out, Cancel bool // Out is for a splice_insert
	// PTS is the splice time, or Immediate. The section has it as the sum of pts_time and Adjustment.
	PTS, Adjustment int64
	Duration        int64  // 0 = none
	UPID            string // of the descriptor; at most 200 bytes
}

// Section returns the section, with its CRC.
func (c Cue) Section() []byte {
	const spliceInsert, timeSignal = 5, 6
	if c.Signal != 0 {
		return SpliceSection(c.Adjustment, timeSignal, c.spliceTime(), c.descriptor())
	}
	b := c.idAndCancel()
	if !c.Cancel {
		b = append(b, 0x4F|flag(c.Out, 0x80)|flag(c.Duration > 0, 0x20)|flag(c.PTS == Immediate, 0x10))
		if c.PTS != Immediate {
			b = append(b, c.spliceTime()...)
		}
		if c.Duration > 0 {
			b = append(b, fiveBytes(0xFE<<32|c.Duration)...)
		}
		b = append(b, 0, 1, 0, 0)
	}
	return SpliceSection(c.Adjustment, spliceInsert, b, nil)
}

func (c Cue) idAndCancel() []byte {
	return append(binary.BigEndian.AppendUint32(nil, c.ID), 0x7F|flag(c.Cancel, 0x80))
}

func (c Cue) spliceTime() []byte {
	if c.PTS == Immediate {
		return []byte{0x7F}
	}
	return fiveBytes(0xFE<<32 | (c.PTS-c.Adjustment)&(tsPeriod-1))
}

func (c Cue) descriptor() []byte {
	const segmentation, uri = 2, 0x0F
	b := append([]byte("CUEI"), c.idAndCancel()...)
	if !c.Cancel {
		b = append(b, 0xBF|flag(c.Duration > 0, 0x40))
		if c.Duration > 0 {
			b = append(b, fiveBytes(c.Duration)...)
		}
		b = slices.Concat(b, []byte{flag(c.UPID != "", uri), byte(len(c.UPID))}, []byte(c.UPID), []byte{c.Signal, 0, 0})
	}
	return append([]byte{segmentation, byte(len(b))}, b...)
}

// SpliceSection returns a splice_info_section with any command. That of the type 0 without content is a splice_null.
func SpliceSection(adjustment int64, commandType byte, command, descriptors []byte) []byte {
	b := slices.Concat([]byte{0xFC, 0x30, 0, 0}, fiveBytes(adjustment), []byte{0, 0xFF})
	b = binary.BigEndian.AppendUint16(b, 0xF000|uint16(len(command)))
	b = append(append(b, commandType), command...)
	b = binary.BigEndian.AppendUint16(b, uint16(len(descriptors)))
	return Seal(append(b, descriptors...))
}

// Seal sets the length of a section, and appends its CRC.
func Seal(section []byte) []byte {
	b, length := slices.Clone(section), len(section)+4-3
	b[1], b[2] = b[1]&0xF0|byte(length>>8), byte(length)
	return binary.BigEndian.AppendUint32(b, tsChecksum(b))
}

// ID3 returns a tag of ID3v2.4 with one TXXX frame.
func ID3(description, text string) []byte {
	const utf8 = "\x03"
	content := utf8 + description + "\x00" + text
	frame := slices.Concat([]byte("TXXX"), syncsafe(len(content)), []byte{0, 0}, []byte(content))
	return slices.Concat([]byte("ID3\x04\x00\x00"), syncsafe(len(frame)), frame)
}

func syncsafe(n int) []byte {
	return []byte{byte(n >> 21 & 0x7F), byte(n >> 14 & 0x7F), byte(n >> 7 & 0x7F), byte(n & 0x7F)}
}

func fiveBytes(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v))[3:] }

func flag(set bool, bits byte) byte {
	if set {
		return bits
	}
	return 0
}
