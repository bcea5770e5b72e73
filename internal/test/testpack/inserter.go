package testpack

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"slices"
)

// The PIDs that an [Inserter] adds.
const CuePID, TagPID = 0x1F0, 0x1F1

// The entries of those PIDs in a program map: SCTE-35, and ID3 as HLS has it.
const (
	CueEntry = "\x86\xE1\xF0\xF0\x00"
	TagEntry = "\x15\xE1\xF1\xF0\x0F\x26\x0D\xFF\xFFID3 \xFFID3 \x00\x0F"
)

// Inserter is a writer that adds SCTE-35 and ID3 to a transport stream of 188-byte packets, such as ffmpeg's. The
// program map of that has to fit into one packet. It writes at most seven packets at a time, as SRT needs.
type Inserter struct {
	// BeforeFrame is called before each PES packet of video, with its PTS. It can call Cue and Tag. nil = nothing is
	// called.
	BeforeFrame func(pts int64)
	// Entries is added to the program map. NewInserter sets it to CueEntry and TagEntry.
	Entries string

	to      io.Writer
	out     *TS
	partial []byte // of the next packet
}

// NewInserter returns an Inserter that writes to another writer.
func NewInserter(to io.Writer) *Inserter {
	return &Inserter{Entries: CueEntry + TagEntry, to: to, out: NewTS(rand.New(rand.NewPCG(1, 1)), tsPacket)}
}

// Cue puts sections before the next packet that is written.
func (n *Inserter) Cue(sections ...[]byte) { n.out.Sections(CuePID, sections...) }

// Tag puts an ID3 tag before the next packet that is written.
func (n *Inserter) Tag(pts int64, tag []byte) { n.out.Private(TagPID, pts, tag) }

// Write passes on the whole packets that it has.
func (n *Inserter) Write(b []byte) (int, error) {
	for n.partial = append(n.partial, b...); len(n.partial) >= tsPacket; n.partial = n.partial[tsPacket:] {
		n.packet(n.partial[:tsPacket])
	}
	out := n.out.Out
	n.out.Out = nil
	for piece := range slices.Chunk(out, 7*tsPacket) {
		if _, err := n.to.Write(piece); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

func (n *Inserter) packet(p []byte) {
	payload := p[4:]
	if p[3]&0x20 != 0 {
		payload = payload[1+int(payload[0]):]
	}
	switch {
	case p[1]&0x40 == 0 || len(payload) < 14:
	case payload[0] == 0 && payload[1] == 2: // a program map
		n.out.Sections(int(p[1]&0x1F)<<8|int(p[2]), n.programMap(payload[1:]))
		return
	case bytes.HasPrefix(payload, []byte{0, 0, 1}) && payload[3]&0xF0 == 0xE0 && payload[7]&0x80 != 0:
		low := int64(binary.BigEndian.Uint32(payload[10:]))
		if n.BeforeFrame != nil {
			n.BeforeFrame(int64(payload[9]>>1&7)<<30 | low>>17<<15 | low>>1&0x7FFF)
		}
	}
	n.out.packet(p)
}

// programMap adds the registration descriptor of SCTE-35 to a program map, and the entries.
func (n *Inserter) programMap(table []byte) []byte {
	const registration, infoAt = "\x05\x04CUEI", 12
	end := 3 + int(table[2]) - 4
	table = slices.Concat(table[:infoAt], []byte(registration), table[infoAt:end], []byte(n.Entries))
	table[infoAt-1] += byte(len(registration))
	return Seal(table)
}

// Sections writes sections that follow each other at once. All but the last must be short, so that they begin in one
// packet.
func (m *TS) Sections(pid int, sections ...[]byte) {
	b := append([]byte{0}, slices.Concat(sections...)...)
	for start := 0x40; len(b) > 0; start = 0 {
		p := []byte{tsSync, byte(start | pid>>8), byte(pid), 0x10 | m.counters[pid]&0xF}
		p = append(p, bytes.Repeat([]byte{0xFF}, 184)...)
		b = b[copy(p[4:], b):]
		m.counters[pid]++
		m.packet(p)
	}
}

// Private writes a PES packet of private_stream_1, with a PTS unless that is Immediate.
func (m *TS) Private(pid int, pts int64, payload []byte) {
	h := []byte{0, 0, 1, 0xBD, 0, 0, 0x84, 0, 0}
	if pts != Immediate {
		h[7], h[8] = 0x80, 5
		h = append(h, 0x21|byte(pts>>29)&0xE, byte(pts>>22), byte(pts>>14)|1, byte(pts>>7), byte(pts<<1)|1)
	}
	binary.BigEndian.PutUint16(h[4:], uint16(len(h)-6+len(payload)))
	m.unit(pid, append(h, payload...))
}
