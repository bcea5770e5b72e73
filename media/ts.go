package media

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/substructs"
)

const (
	// The size and the first byte of a packet of an MPEG transport stream (ISO/IEC 13818-1).
	tsPacket, tsSync = 188, 0x47
	// maxProbe is how many bytes may come before the first program map.
	maxProbe = 32 << 20
)

// The stream types in a program map. Opus is private data with a descriptor.
const tsPrivate, tsAAC, tsH264, tsH265 = 0x06, 0x0F, 0x1B, 0x24

// tsUnsupported names the video and audio that is skipped.
var tsUnsupported = map[byte]string{
	0x01: "MPEG-1 video", 0x02: "MPEG-2 video", 0x03: "MP2/MP3", 0x04: "MP2/MP3", 0x10: "MPEG-4 video", 0x11: "AAC in LATM", 0x81: "AC-3", 0x87: "E-AC-3",
}

// tsReader demultiplexes the first program of a transport stream.
type tsReader struct {
	to       Sink
	live     *Live   // nil before the first program map
	clock    tsClock // of all streams: theirs wrap around together
	pmtPID   uint16
	program  uint64
	pat, pmt section
	streams  []*tsStream
	buffered int // bytes in the PES packets of all streams
}

// tsEntry is what a program map says about an elementary stream.
type tsEntry struct {
	pid      uint16
	kind     byte
	channels int // of Opus
}

// tsStream is an elementary stream as it is read.
type tsStream struct {
	tsEntry
	out  *Stream
	last [tsPacket]byte
	pes  []byte // the incomplete PES packet; nil = waiting for the start of one
}

// ReadTS delivers the samples of an MPEG transport stream until it ends. Damaged frames are dropped.
func ReadTS(r io.Reader, to Sink) error {
	if err := (&tsReader{to: to}).run(bufio.NewReader(r)); err != nil {
		return fmt.Errorf("read MPEG-TS: %w", err)
	}
	return nil
}

func (r *tsReader) run(in *bufio.Reader) error {
	for probed := 0; probed < maxProbe; {
		p, err := in.Peek(tsPacket)
		switch {
		case err == io.EOF && r.live == nil:
			return ErrFormat
		case err == io.EOF:
			return r.flush()
		case err != nil:
			return err
		case p[0] != tsSync:
			p = p[:1]
		default:
			if err := r.packet(p); err != nil {
				return err
			}
		}
		if n, _ := in.Discard(len(p)); r.live == nil {
			probed += n
		}
	}
	return ErrFormat
}

func (r *tsReader) packet(p []byte) error {
	pid, start := uint16(p[1]&0x1F)<<8|uint16(p[2]), p[1]&0x40 != 0
	f := fields{b: p[4:]}
	spliced := false // the continuity counter may jump
	if p[3]&0x20 != 0 {
		adaptation := f.take(int(f.uint(1)))
		spliced = len(adaptation) > 0 && adaptation[0]&0x80 != 0
	}
	switch {
	case p[1]&0x80 != 0, p[3]&0x10 == 0, f.short: // damaged, or no payload
		return nil
	case pid == 0:
		r.association(r.pat.add(start, f.b))
		return nil
	case pid == r.pmtPID:
		return r.programMap(r.pmt.add(start, f.b))
	}
	for _, s := range r.streams {
		if s.pid == pid && s.last != [tsPacket]byte(p) { // a packet may be sent twice
			lost := !spliced && (s.last[3]+1)&0xF != p[3]&0xF
			s.last = [tsPacket]byte(p)
			return r.payload(s, start, lost, f.b)
		}
	}
	return nil
}

// payload adds to the PES packet of a stream. One that does not state its length ends where the next starts.
func (r *tsReader) payload(s *tsStream, start, lost bool, b []byte) error {
	if lost {
		r.take(s)
	}
	if start {
		if err := r.deliver(s); err != nil {
			return err
		}
	} else if s.pes == nil {
		return nil
	}
	s.pes = append(s.pes, b...)
	if r.buffered += len(b); r.buffered > MaxFrame {
		return fmt.Errorf("more than %d bytes of incomplete frames", MaxFrame)
	}
	if n := pesLength(s.pes); n > 0 && len(s.pes) >= n {
		return r.deliver(s)
	}
	return nil
}

// pesLength is the size of a whole PES packet; 0 = unknown.
func pesLength(pes []byte) int {
	if len(pes) < 6 || pes[4]|pes[5] == 0 {
		return 0
	}
	return 6 + int(pes[4])<<8 + int(pes[5])
}

func (r *tsReader) take(s *tsStream) (pes []byte) {
	r.buffered -= len(s.pes)
	pes, s.pes = s.pes, nil
	return pes
}

// flush delivers what is left at the end of a program.
func (r *tsReader) flush() error {
	for _, s := range r.streams {
		if err := r.deliver(s); err != nil {
			return err
		}
	}
	return r.live.Flush()
}

var startCode = []byte{0, 0, 1}

// deliver passes on the frames in the PES packet of a stream.
func (r *tsReader) deliver(s *tsStream) error {
	f := fields{b: r.take(s)}
	if n := pesLength(f.b); n > 0 {
		f.b = f.take(n)
	}
	fixed := f.take(8)
	header := fields{b: f.take(int(f.uint(1)))}
	if f.short || !bytes.HasPrefix(fixed, startCode) || fixed[7]&0x80 == 0 || len(header.b) < 5 { // no PTS
		return nil
	}
	timestamp := func() int64 {
		v := header.uint(5) // three parts, each followed by a marker bit
		return r.clock.unwrap(int64(v>>33&7<<30 | v>>17&0x7FFF<<15 | v>>1&0x7FFF))
	}
	pts := timestamp()
	dts := pts
	if fixed[7]&0x40 != 0 && len(header.b) >= 5 {
		dts = timestamp()
	}
	switch s.kind {
	case tsAAC:
		return s.adts(pts, f.b)
	case tsPrivate:
		return s.opus(pts, f.b)
	}
	units := bytes.SplitN(f.b, startCode, maxUnits+2)
	if len(units) < 2 || len(units) > maxUnits+1 {
		return nil
	}
	for i, u := range units {
		units[i] = bytes.TrimRight(u, "\x00")
	}
	return s.out.WriteVideo(pts, dts, units[1:])
}

// adts passes on AAC frames, each of which has a header with its format (ISO/IEC 14496-3, section 1.A.2).
func (s *tsStream) adts(pts int64, b []byte) error {
	var frames [][]byte
	var config []byte
	for len(b) > 7 && b[0] == 0xFF && b[1]&0xF6 == 0xF0 && len(frames) < maxUnits {
		header := 9 - 2*int(b[1]&1) // with or without a CRC
		size := int(b[3]&3)<<11 | int(b[4])<<3 | int(b[5])>>5
		if size <= header || size > len(b) {
			break
		}
		object, rate, channels := b[2]>>6+1, b[2]>>2&0xF, b[2]&1<<2|b[3]>>6
		config = []byte{object<<3 | rate>>1, rate<<7 | channels<<3}
		frames, b = append(frames, b[header:size]), b[size:]
	}
	if new(mpeg4audio.AudioSpecificConfig).Unmarshal(config) != nil {
		return nil
	}
	if err := s.out.SetAAC(config); err != nil {
		return err
	}
	return s.out.WriteAudio(pts, frames...)
}

func (s *tsStream) opus(pts int64, b []byte) error {
	var packets [][]byte
	for len(b) > 0 && len(packets) < maxUnits {
		var unit substructs.OpusAccessUnit
		n, err := unit.Unmarshal(b)
		if err != nil {
			break
		}
		packets, b = append(packets, unit.Packet), b[n:]
	}
	if err := s.out.SetOpus(s.channels); err != nil {
		return err
	}
	return s.out.WriteAudio(pts, packets...)
}

// section collects a table from the packets of its PID.
type section []byte

// add returns the table, without its checksum, once that is complete and correct.
func (s *section) add(start bool, payload []byte) []byte {
	if f := (fields{b: payload}); start {
		f.take(int(f.uint(1))) // pointer field
		*s = bytes.Clone(f.b)
	} else if *s != nil {
		*s = append(*s, payload...)
	}
	b := *s
	if len(b) < 3 {
		return nil
	}
	size := 3 + int(b[1]&0xF)<<8 + int(b[2])
	if len(b) < size {
		return nil
	}
	if *s = nil; size < 12 || tsChecksum(b[:size]) != 0 || b[5]&1 == 0 { // or not valid yet
		return nil
	}
	return b[:size-4]
}

// tsChecksum is the CRC-32 of annex A, whose bit order package crc32 does not have.
func tsChecksum(b []byte) uint32 {
	crc := ^uint32(0)
	for _, c := range b {
		crc ^= uint32(c) << 24
		for range 8 {
			crc = crc<<1 ^ crc>>31*0x04C11DB7
		}
	}
	return crc
}

// association finds the first program in a PAT.
func (r *tsReader) association(table []byte) {
	f := fields{b: table}
	for f.take(8); len(f.b) >= 4; {
		if program, pid := f.uint(2), uint16(f.uint(2)&0x1FFF); program != 0 {
			r.program, r.pmtPID = program, pid
			return
		}
	}
}

// programMap starts over if a PMT lists other streams than the one before.
func (r *tsReader) programMap(table []byte) error {
	if len(table) < 12 || table[0] != 2 || uint64(table[3])<<8|uint64(table[4]) != r.program {
		return nil
	}
	entries, skipped := parseProgramMap(table)
	switch {
	case len(entries) == 0:
		return nothingToPlay(skipped)
	case len(entries) > MaxTracks:
		return errTracks
	case slices.EqualFunc(entries, r.streams, func(e tsEntry, s *tsStream) bool { return e == s.tsEntry }):
		return nil
	case r.live == nil:
		skip(r.to, skipped)
	default:
		if err := r.flush(); err != nil {
			return err
		}
	}
	r.live, r.streams = NewLive(r.to), nil
	for _, e := range entries {
		s := &tsStream{tsEntry: e, out: r.live.Add()}
		switch e.kind {
		case tsH264:
			s.out.SetVideo(H264)
		case tsH265:
			s.out.SetVideo(H265)
		}
		r.streams = append(r.streams, s)
	}
	return nil
}

func parseProgramMap(table []byte) (entries []tsEntry, skipped []error) {
	f := fields{b: table}
	f.take(10)
	for f.take(int(f.uint(2) & 0xFFF)); len(f.b) >= 5; {
		e := tsEntry{kind: byte(f.uint(1)), pid: uint16(f.uint(2) & 0x1FFF)}
		e.channels = opusChannels(f.take(int(f.uint(2) & 0xFFF)))
		if e.kind == tsH264 || e.kind == tsH265 || e.kind == tsAAC || e.kind == tsPrivate && e.channels > 0 {
			entries = append(entries, e)
		} else if name, ok := tsUnsupported[e.kind]; ok {
			skipped = append(skipped, fmt.Errorf("unsupported codec %s", name))
		}
	}
	return entries, skipped
}

// opusChannels reads the descriptors of a stream; 0 = it is not Opus.
func opusChannels(descriptors []byte) (channels int) {
	const registration, extension = 0x05, 0x7F
	for f := (fields{b: descriptors}); len(f.b) > 0; {
		switch tag, d := f.uint(1), f.take(int(f.uint(1))); {
		case tag == registration && string(d) == "Opus":
			channels = 2
		case tag == extension && channels > 0 && len(d) >= 2 && d[0] == 0x80 && d[1] >= 1 && d[1] <= 8:
			channels = int(d[1])
		}
	}
	return channels
}

// tsClock counts on where timestamps wrap around. Unlike the library's decoder it does not begin at 0: they may be the time of day.
type tsClock struct {
	mpegts.TimeDecoder
	first int64
	begun bool
}

func (c *tsClock) unwrap(timestamp int64) int64 {
	if !c.begun {
		c.first, c.begun = timestamp, true
	}
	return c.first + c.Decode(timestamp)
}
