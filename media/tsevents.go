package media

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/id3"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

// tsData is what an elementary stream with events has.
type tsData int

const (
	tsCues tsData = iota + 1 // SCTE-35
	tsTags                   // ID3
	// tsPrivate is private data without a descriptor, which is how ffmpeg writes SCTE-35. Only its content tells.
	tsPrivate
)

// maxEventStreams bounds the streams of a program from which events are read.
const maxEventStreams = 8

// tsEventStream is a stream of SCTE-35 or ID3 as it is read.
type tsEventStream struct {
	tsEntry
	continuity
	r    *tsReader
	kind tsData // that of the entry, until the content of a private stream shows cues; 0 = it has shown other data

	sections section
	pes      []byte // the PES packet that is incomplete; nil = none

	tag     sourceEvent // the ID3 tag that is incomplete
	tagLeft int         // how many bytes of a tag that is too large are still to come

	immediate   []byte // the last cue, if it had no time
	immediateAt int64  // when that came, by the newest timestamp
}

// carryEvents follows the streams with events in a program map.
func (r *tsReader) carryEvents(entries []tsEntry) {
	r.eventStreams = slices.DeleteFunc(r.eventStreams, func(s *tsEventStream) bool {
		return !slices.Contains(entries, s.tsEntry)
	})
	for _, e := range entries {
		switch {
		case e.data == 0 || slices.Contains(r.entries, e):
		case len(r.eventStreams) == maxEventStreams:
			warn(r.to, WarnTrack, "remove some of them", "PID %d has %s, and only %d data streams are read",
				e.pid, e.name, maxEventStreams)
		default:
			r.eventStreams = append(r.eventStreams, &tsEventStream{tsEntry: e, r: r, kind: e.data})
		}
	}
	r.listTimelines()
}

// listTimelines has the catalogs list the timelines before their first event: some players read only the first catalog.
func (r *tsReader) listTimelines() {
	for _, s := range r.eventStreams {
		r.live.timelines.cues = r.live.timelines.cues || s.kind == tsCues
		r.live.timelines.tags = r.live.timelines.tags || s.kind == tsTags
	}
}

// packet takes a packet, with its adaptation field and its payload.
func (s *tsEventStream) packet(p, adaptation, payload []byte) {
	repeated, lost := s.follow(p, adaptation, payload)
	if repeated || s.kind == 0 || len(payload) == 0 {
		return
	}
	start, scrambled := p[1]&0x40 != 0, p[3]&0xC0 != 0
	if scrambled {
		s.refuse("descramble it first", "it is scrambled")
		return
	}
	if lost && s.kind != tsPrivate {
		s.refuse(adviceDamaged, "packets are missing")
	} else if start && s.pes != nil {
		s.refuse(adviceDamaged, "a PES packet is cut off")
	}
	// A section cannot begin like a PES packet: after a pointer field of 0 comes its table_id.
	if start && (s.kind == tsTags || bytes.HasPrefix(startCode, payload[:min(len(payload), len(startCode))])) {
		s.pes = []byte{}
	}
	if s.pes != nil {
		s.addToPES(payload)
		return
	}
	if s.kind == tsTags {
		return // the rest of what was refused, or of what began before we joined
	}
	if start && s.kind == tsPrivate && !bytes.HasPrefix(payload, []byte{0, scte35.TableID}) {
		s.refuse(adviceDamaged, "not a splice_info_section")
		return
	}
	for _, section := range s.sections.add(start, payload) {
		s.cue(section)
	}
}

// refuse reports what is left out, and forgets what is incomplete. A private stream that has had no cue is given up.
func (s *tsEventStream) refuse(advice, reason string) {
	s.sections, s.pes, s.tag, s.tagLeft = nil, nil, sourceEvent{}, 0
	s.report(advice, reason)
}

func (s *tsEventStream) report(advice, reason string) {
	switch s.kind {
	case tsPrivate:
		s.kind = 0
		skipData(s.r.to, fmt.Sprintf("PID %d has %s", s.pid, s.name))
	case tsCues:
		warn(s.r.to, WarnEvent, advice, "PID %d: SCTE-35 is left out: %s", s.pid, reason)
	case tsTags:
		warn(s.r.to, WarnEvent, advice, "PID %d: ID3 is left out: %s", s.pid, reason)
	}
}

// addToPES collects a PES packet, whose length is stated and has 16 bits (ISO/IEC 13818-1, section 2.4.3.7).
func (s *tsEventStream) addToPES(payload []byte) {
	const lengthEnd, fixed = 6, 9
	s.pes = append(s.pes, payload...)
	b := s.pes
	if len(b) < fixed {
		return
	}
	size, header := lengthEnd+int(b[4])<<8+int(b[5]), fixed+int(b[8])
	if !bytes.HasPrefix(b, startCode) || size < header {
		s.refuse(adviceDamaged, "a PES packet has no valid header")
		return
	}
	if len(b) < size {
		return
	}
	s.pes = nil
	if s.kind != tsTags {
		s.cuesInPES(b[header:size])
		return
	}
	stamp := sourceEvent{timed: b[7]&0x80 != 0 && header >= fixed+5}
	if stamp.timed {
		stamp.time = pesTimestamp(&cmaf.Fields{Rest: b[fixed:]})
	}
	s.tags(stamp, b[header:size])
}

// cuesInPES takes the sections that ffmpeg has wrapped. They have their own times, so that of the packet does not
// count.
func (s *tsEventStream) cuesInPES(b []byte) {
	if !bytes.HasPrefix(b, []byte{0}) { // most muxers leave out the pointer field
		b = append([]byte{0}, b...)
	}
	found := new(section).add(true, b)
	if len(found) == 0 {
		s.report(adviceDamaged, "a PES packet has no whole section")
	}
	for _, section := range found {
		s.cue(section)
	}
}

// cue takes a section of SCTE-35.
func (s *tsEventStream) cue(section []byte) {
	cue, err := scte35.Parse(section)
	if err != nil {
		s.report(adviceDamaged, err.Error())
		return
	}
	s.kind = tsCues
	s.r.listTimelines()
	switch {
	case cue.Encrypted:
		s.report("switch off the encryption of cues", "the section is encrypted, so its time cannot be read")
	case !cue.Heartbeat && !s.repeatsImmediate(cue, section):
		s.r.queueEvent(sourceEvent{cue: true, data: bytes.Clone(section), timed: cue.Timed, time: cue.PTS})
	}
}

// repeatsImmediate reports whether a cue without a time equals the cue before it, and follows that closely. The Writer
// finds the repeats of cues with a time.
func (s *tsEventStream) repeatsImmediate(cue scte35.Cue, section []byte) bool {
	now := s.r.newestTimestamp()
	since := time.Duration(tsDistance(s.immediateAt, now)) * time.Second / LiveClock
	repeat := bytes.Equal(section, s.immediate) && (s.immediateAt == 0 || since.Abs() < events.Linger)
	s.immediate, s.immediateAt = nil, now
	if !cue.Timed {
		s.immediate = bytes.Clone(section)
	}
	return repeat
}

// tags takes the content of a PES packet. It can have several tags. One that is too long for it continues in packets
// without a timestamp (Timed Metadata for HTTP Live Streaming, section 2.4).
func (s *tsEventStream) tags(stamp sourceEvent, b []byte) {
	if stamp.timed && len(s.tag.data) > 0 {
		s.refuse(adviceDamaged, "a tag is cut off")
	}
	if stamp.timed || len(s.tag.data) == 0 && s.tagLeft == 0 {
		s.tag, s.tagLeft = stamp, 0
	}
	for b = append(s.tag.data, b...); ; {
		skipped := min(s.tagLeft, len(b))
		s.tagLeft -= skipped
		b = bytes.TrimLeft(b[skipped:], "\x00\xFF") // padding
		s.tag.data = b
		size, ok := id3.Size(b)
		switch {
		case len(b) < id3.HeaderSize:
			return
		case !ok:
			s.refuse("send ID3v2; ffmpeg 5.1 damages the tags that it copies", "a tag has no valid header")
			return
		case size > events.MaxTag:
			s.report("send smaller tags", fmt.Sprintf("a tag has more than %d bytes", events.MaxTag))
		case len(b) < size:
			return
		default:
			s.r.queueEvent(sourceEvent{data: bytes.Clone(b[:size]), timed: s.tag.timed, time: s.tag.time})
		}
		s.tagLeft = size
	}
}
