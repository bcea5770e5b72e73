// Package scte35 reads the splice_info_section of ANSI/SCTE 35 2022, as far as it takes to place a cue and to name it
// in HLS. Whoever needs more gets the section itself, which is passed on unchanged.
package scte35

import (
	"errors"
	"fmt"
	"time"
)

const (
	// TableID is the first byte of a section.
	TableID = 0xFC
	// Clock is the number of ticks in a second, and Period the number after which a time wraps around.
	Clock, Period = 90_000, 1 << 33
)

// The values of splice_command_type (table 7).
const (
	SpliceNull           = 0x00
	SpliceSchedule       = 0x04
	SpliceInsert         = 0x05
	TimeSignal           = 0x06
	BandwidthReservation = 0x07
	PrivateCommand       = 0xFF
)

// Kind says what a cue means for a break, in the terms of HLS (RFC 8216, section 4.3.2.7.1).
type Kind int

// The kinds of cues.
const (
	Command Kind = iota // neither starts nor ends a break
	Out                 // starts one
	In                  // ends one
)

// Cue is what a section says. Of an encrypted one, nothing else is known.
type Cue struct {
	Encrypted bool
	Command   byte // splice_command_type
	// Heartbeat marks a section that only keeps its stream alive: splice_null without descriptors, or
	// bandwidth_reservation.
	Heartbeat bool

	// Timed says that the cue has a splice time. Otherwise it applies at once.
	Timed bool
	// PTS is pts_time plus pts_adjustment, modulo Period. A splice of components has that of the first.
	PTS int64

	// Kind, ID, Cancel and Duration are those of a splice_insert. Other commands have those of their first segmentation
	// descriptor that starts a break, or else of the first that ends one, or else of the first.
	Kind     Kind
	HasID    bool
	ID       uint32        // splice_event_id or segmentation_event_id
	Cancel   bool          // withdraws the earlier cue with that ID; its Kind is Command
	Duration time.Duration // break_duration or segmentation_duration; 0 = none

	Segments []Segment
}

// Segment is a segmentation_descriptor (section 10.3.3).
type Segment struct {
	ID       uint32
	Cancel   bool
	Type     byte // segmentation_type_id
	Duration time.Duration
}

// Kind returns Out for the start of a break, an advertisement, a placement opportunity or an ad block, and In for its
// end (table 23). Overlays do not leave the program.
func (s Segment) Kind() Kind {
	switch s.Type {
	case 0x22, 0x30, 0x32, 0x34, 0x36, 0x44, 0x46:
		return Out
	case 0x23, 0x31, 0x33, 0x35, 0x37, 0x45, 0x47:
		return In
	}
	return Command
}

var errShort = errors.New("a field reaches beyond the end of the section")

// Parse reads a whole section, with its CRC (section 9.6).
func Parse(section []byte) (Cue, error) {
	const shortest, crcSize, unknownLength = 20, 4, 0xFFF
	switch {
	case len(section) < shortest || section[0] != TableID:
		return Cue{}, errors.New("not a splice_info_section")
	case len(section) != 3+int(section[1]&0xF)<<8+int(section[2]):
		return Cue{}, errors.New("the section has another length than it states")
	case Checksum(section) != 0:
		return Cue{}, errors.New("the CRC of the section is wrong")
	case section[3] != 0:
		return Cue{}, fmt.Errorf("the section has protocol version %d", section[3])
	case section[4]&0x80 != 0:
		return Cue{Encrypted: true}, nil
	}
	in := &reader{b: section[4 : len(section)-crcSize]}
	adjustment := int64(in.uint(5) % Period)
	length := int(in.uint(4) & 0xFFF) // after cw_index and tier
	c := Cue{Command: byte(in.uint(1))}
	command := in
	if length != unknownLength { // which older encoders write
		command = in.take(length)
	}
	switch c.Command {
	case SpliceInsert:
		c.readInsert(command)
	case TimeSignal:
		c.PTS, c.Timed = spliceTime(command)
	case SpliceNull, BandwidthReservation:
	default:
		if length == unknownLength { // so the descriptors cannot be found
			return c, nil
		}
	}
	descriptors := in.take(int(in.uint(2)))
	c.Heartbeat = c.Command == BandwidthReservation || c.Command == SpliceNull && len(descriptors.b) == 0
	if !c.readDescriptors(descriptors) || in.short || command.short {
		return Cue{}, errShort
	}
	if c.Timed {
		c.PTS = (c.PTS + adjustment) % Period
	}
	if c.Command != SpliceInsert {
		c.describeBySegments()
	}
	return c, nil
}

// readInsert reads a splice_insert (section 9.7.3).
func (c *Cue) readInsert(in *reader) {
	const outOfNetwork, wholeProgram, hasDuration, immediate = 0x80, 0x40, 0x20, 0x10
	c.ID, c.HasID = uint32(in.uint(4)), true
	c.Cancel = in.uint(1)&0x80 != 0
	if c.Cancel {
		return
	}
	flags := in.uint(1)
	c.Kind = In
	if flags&outOfNetwork != 0 {
		c.Kind = Out
	}
	times := uint64(1)
	if flags&wholeProgram == 0 {
		times = in.uint(1) // component_count
	}
	for i := range times {
		if flags&wholeProgram == 0 {
			in.uint(1) // component_tag
		}
		if flags&immediate != 0 {
			continue
		}
		if pts, timed := spliceTime(in); i == 0 {
			c.PTS, c.Timed = pts, timed
		}
	}
	if flags&hasDuration != 0 {
		c.Duration = duration(in.uint(5) % Period)
	}
	in.uint(4) // unique_program_id, avail_num and avails_expected
}

// spliceTime reads a splice_time (section 9.8.1).
func spliceTime(in *reader) (pts int64, specified bool) {
	first := in.uint(1)
	if first&0x80 == 0 {
		return 0, false
	}
	return int64(first&1<<32 | in.uint(4)), true
}

// readDescriptors reads the descriptor loop (section 10.2), and reports whether it is whole.
func (c *Cue) readDescriptors(in *reader) bool {
	const segmentation, cuei = 0x02, 0x43554549
	for len(in.b) > 0 {
		tag := in.uint(1)
		d := in.take(int(in.uint(1)))
		if tag != segmentation || d.uint(4) != cuei {
			continue
		}
		c.Segments = append(c.Segments, readSegment(d))
		if d.short {
			return false
		}
	}
	return !in.short
}

func readSegment(in *reader) Segment {
	const wholeProgram, hasDuration, componentSize = 0x80, 0x40, 6
	s := Segment{ID: uint32(in.uint(4))}
	s.Cancel = in.uint(1)&0x80 != 0
	if s.Cancel {
		return s
	}
	flags := in.uint(1)
	if flags&wholeProgram == 0 {
		in.take(componentSize * int(in.uint(1)))
	}
	if flags&hasDuration != 0 {
		s.Duration = duration(in.uint(5))
	}
	in.uint(1)               // segmentation_upid_type
	in.take(int(in.uint(1))) // segmentation_upid
	s.Type = byte(in.uint(1))
	return s
}

func (c *Cue) describeBySegments() {
	if len(c.Segments) == 0 {
		return
	}
	best := c.Segments[0]
	for _, s := range c.Segments {
		if s.Kind() == Out && best.Kind() != Out || s.Kind() == In && best.Kind() == Command {
			best = s
		}
	}
	c.Kind, c.HasID, c.ID, c.Cancel, c.Duration = best.Kind(), true, best.ID, best.Cancel, best.Duration
}

// duration converts up to 40 bits of ticks.
func duration(ticks uint64) time.Duration { return time.Duration(ticks * 100_000 / 9) }

// Checksum is the CRC-32 of ISO/IEC 13818-1, annex A, whose bit order package crc32 does not have. That of a whole
// section is 0.
func Checksum(b []byte) uint32 {
	crc := ^uint32(0)
	for _, c := range b {
		crc ^= uint32(c) << 24
		for range 8 {
			crc = crc<<1 ^ crc>>31*0x04C11DB7
		}
	}
	return crc
}

// reader reads big-endian fields. Past the end they are 0, and short is set.
type reader struct {
	b     []byte
	short bool
}

// take returns a reader of the next n bytes.
func (r *reader) take(n int) *reader {
	if n > len(r.b) {
		r.b, r.short = nil, true
		return &reader{short: true}
	}
	part := &reader{b: r.b[:n]}
	r.b = r.b[n:]
	return part
}

func (r *reader) uint(size int) (v uint64) {
	for _, c := range r.take(size).b {
		v = v<<8 | uint64(c)
	}
	return v
}
