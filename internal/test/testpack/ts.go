package testpack

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"math/rand/v2"
	"slices"
)

const tsPacket, tsSync, tsPeriod = 188, 0x47, 1 << 33

// tsChecksum is the CRC-32 of annex A: that of IEEE with the bits in the other order, and not inverted.
func tsChecksum(b []byte) uint32 {
	reversed := make([]byte, len(b))
	for i, c := range b {
		reversed[i] = bits.Reverse8(c)
	}
	return ^bits.Reverse32(crc32.ChecksumIEEE(reversed))
}

// TS writes a transport stream in any of the ways that ISO/IEC 13818-1 allows.
type TS struct {
	*rand.Rand
	stride   int
	counters map[int]byte
	Out      []byte
}

// NewTS returns a stream whose packets are 188, 192 or 204 bytes apart.
func NewTS(rnd *rand.Rand, stride int) *TS {
	return &TS{Rand: rnd, stride: stride, counters: make(map[int]byte)}
}

// unit writes a section or a PES packet. Some packets are not full, come twice, or are followed by a null packet.
func (m *TS) unit(pid int, b []byte) {
	for start := 0x40; len(b) > 0; start = 0 {
		n := min(len(b), 184)
		if m.IntN(8) == 0 {
			n = 1 + m.IntN(n)
		}
		p := []byte{tsSync, byte(start | pid>>8), byte(pid), 0x10 | m.counters[pid]&0xF}
		if n < 184 {
			p[3] |= 0x20
			p = append(p, append([]byte{byte(183 - n), 0}, bytes.Repeat([]byte{0xFF}, 182)...)[:184-n]...)
		}
		p, b = append(p, b[:n]...), b[n:]
		m.counters[pid]++
		m.packet(p)
		switch extra := m.IntN(20); {
		case extra == 0 && pid >= 0x100:
			m.packet(p)
		case extra == 1:
			m.packet(append([]byte{tsSync, 0x1F, 0xFF, 0x10}, make([]byte, 184)...))
		}
	}
}

func (m *TS) packet(p []byte) {
	if m.stride == tsPacket+4 {
		m.Out = binary.BigEndian.AppendUint32(m.Out, uint32(len(m.Out)))
	}
	if m.Out = append(m.Out, p...); m.stride == tsPacket+16 {
		m.Out = append(m.Out, make([]byte, 16)...)
	}
}

// Table writes a section.
func (m *TS) Table(pid int, id byte, content string) {
	b := append([]byte{id, 0xB0, byte(len(content) + 9), 0, 1, 0xC1, 0, 0}, content...)
	m.unit(pid, append([]byte{0}, binary.BigEndian.AppendUint32(b, tsChecksum(b))...))
}

// PES writes a PES packet, with the times of a sample unless that is nil.
func (m *TS) PES(pid int, s *Frame, shift int64, payload []byte) {
	h := []byte{0, 0, 1, map[int]byte{0x100: 0xE0, 0x101: 0xC0}[pid], 0, 0, 0x80, 0, 0}
	if s != nil {
		h[7] = 0xC0
		for i, at := range []int64{s.PTS, s.DTS} {
			at = (at + shift) % tsPeriod
			h = append(h, byte(0x31-0x20*i)|byte(at>>29)&0xE, byte(at>>22), byte(at>>14)|1, byte(at>>7), byte(at<<1)|1)
		}
	}
	h = append(h, bytes.Repeat([]byte{0xFF}, m.IntN(4))...)
	if h[8] = byte(len(h) - 9); pid != 0x100 || m.IntN(2) == 0 { // only video may leave its length open
		binary.BigEndian.PutUint16(h[4:], uint16(len(h)-6+len(payload)))
	}
	m.unit(pid, append(h, payload...))
}

// VaryTS writes H.264 and mono AAC at 48 kHz. PES packets of audio begin anywhere, and video frames take several.
func VaryTS(rnd *rand.Rand, stride int, video, audio []Frame) []byte {
	m := NewTS(rnd, stride)
	shift := []int64{Clock, tsPeriod - Clock/2, 1 << 32}[rnd.IntN(3)]
	m.Table(0, 0, "\x00\x01\xE0\x20")
	m.Table(0x20, 2, "\xE1\x00\xF0\x00\x1B\xE1\x00\xF0\x00\x0F\xE1\x01\xF0\x00")
	var adts []byte
	var starts []int
	for _, s := range audio {
		size := len(s.Units[0]) + 7
		starts = append(starts, len(adts))
		adts = slices.Concat(adts, []byte{0xFF, 0xF1, 0x4C, 0x40, byte(size >> 3), byte(size<<5) | 0x1F, 0xFC}, s.Units[0])
	}
	sent, jitter, delimiters := 0, rnd.Int64N(Clock/50)+1, rnd.IntN(2) == 0
	sound := func(until int64) {
		for sent < len(adts) {
			end := min(sent+1+rnd.IntN(300), len(adts))
			var stamp *Frame
			if i, _ := slices.BinarySearch(starts, sent); i < len(starts) && starts[i] < end {
				at := audio[i].PTS
				if at > until {
					return
				}
				if at += min(int64(i), 1) * rnd.Int64N(jitter); i == 0 || rnd.IntN(4) > 0 {
					stamp = &Frame{PTS: at, DTS: at}
				}
			}
			m.PES(0x101, stamp, shift, adts[sent:end])
			sent = end
		}
	}
	for _, s := range video {
		sound(s.DTS)
		units := slices.Clone(s.Units)
		if delimiters {
			units = slices.Insert(units, 0, []byte{9, 0xF0})
		}
		var b []byte
		for _, u := range units {
			b = slices.Concat(b, make([]byte, rnd.IntN(2)), []byte{0, 0, 1}, u)
		}
		for stamp := &s; len(b) > 0; stamp = nil {
			n := min(len(b), 6+rnd.IntN(2*len(slices.Concat(units...))))
			m.PES(0x100, stamp, shift, b[:n])
			b = b[n:]
		}
	}
	sound(tsPeriod)
	return m.Out
}
