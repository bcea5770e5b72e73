package chunk

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/moqmesh/moqmesh/moq"
)

// Span locates what one chunk has of a group: consecutive frames, and perhaps its end. Records of other groups can lie between.
type Span struct {
	Group         uint64
	Timestamp     uint64 // of its first frame here
	Latest        uint64 // the highest timestamp here
	Arrival       int64  // of its first record here
	Offset, End   uint32 // in the chunk
	First, Frames uint16 // index of its first frame here, and their number
	Last          Kind   // of its last record here
}

// Summary describes a chunk. The zero value is that of a chunk without records.
type Summary struct {
	Spans []Span // in the order of their first records
	Size  uint32 // of the header and the records
	Last  int64  // the latest arrival
}

// Name is the chunk's file name, which its first record decides.
func (s *Summary) Name() string {
	first := s.Spans[0]
	return Name(Record{Group: first.Group, Index: int(first.First), Timestamp: first.Timestamp})
}

// Name is the file name of a chunk that begins with r. The padding makes names sort by number.
func Name(r Record) string { return fmt.Sprintf("%019d-%019d-%019d", r.Group, r.Index, r.Timestamp) }

// Full reports whether the chunk is to be sealed.
func (s *Summary) Full() bool { return s.Size >= SealSize || len(s.Spans) >= SealGroups }

// Add notes that a record of size bytes was appended. It reports false, and changes nothing, if the record does not continue
// its group.
func (s *Summary) Add(r Record, size int) bool {
	i := len(s.Spans) - 1
	for i >= 0 && s.Spans[i].Group != r.Group {
		i--
	}
	offset := max(s.Size, uint32(len(Header)))
	switch {
	case r.Kind == Frame && r.Index >= moq.MaxFrames:
		return false
	case i < 0:
		i = len(s.Spans)
		s.Spans = append(s.Spans, Span{Group: r.Group, Timestamp: r.Timestamp, Arrival: r.Arrival, Offset: offset, First: uint16(r.Index)})
	case r.Index != int(s.Spans[i].First+s.Spans[i].Frames):
		return false
	}
	span := &s.Spans[i]
	if r.Kind == Frame {
		span.Frames++
	}
	s.Size, s.Last = offset+uint32(size), max(s.Last, r.Arrival)
	span.End, span.Last, span.Latest = s.Size, r.Kind, max(span.Latest, r.Timestamp)
	return true
}

// Scan summarises a chunk from its records, up to the footer or the first that is damaged.
func Scan(data []byte) (s Summary, err error) {
	rest, err := cutHeader(data, Header)
	for err == nil && !s.Full() {
		r, size, damage := Decode(rest)
		if damage != nil || !s.Add(r, size) {
			break
		}
		rest = rest[size:]
	}
	return s, err
}

func cutHeader(data []byte, header string) ([]byte, error) {
	rest, ok := bytes.CutPrefix(data, []byte(header[:len(header)-1]))
	switch version := header[len(header)-1]; {
	case ok && len(rest) > 0 && rest[0] == version:
		return rest[1:], nil
	case ok && len(rest) > 0 && rest[0] > version:
		return nil, ErrVersion
	}
	return nil, ErrDamaged
}

// TrailerSize is how many bytes at the end of a sealed chunk say where its footer begins.
const TrailerSize = 8

const trailerMark = "SEAL"

// Footer returns the bytes that seal a chunk.
func (s *Summary) Footer() []byte {
	return append(binary.BigEndian.AppendUint32(s.append(nil), s.Size), trailerMark...)
}

// FooterOffset reads the last TrailerSize bytes of a chunk. ok is false if it is not sealed.
func FooterOffset(trailer []byte) (offset int64, ok bool) {
	if len(trailer) != TrailerSize || string(trailer[4:]) != trailerMark {
		return 0, false
	}
	return int64(binary.BigEndian.Uint32(trailer)), true
}

// DecodeFooter reads the footer at the start of b.
func DecodeFooter(b []byte) (Summary, error) {
	s, _, err := decodeSummary(b)
	return s, err
}

func (s *Summary) append(b []byte) []byte {
	return appendEnvelope(b, func(b []byte) []byte {
		b = appendNumbers(b, uint64(footerKind), uint64(s.Size), uint64(s.Last), uint64(len(s.Spans)))
		for _, p := range s.Spans {
			b = appendNumbers(b, p.Group, uint64(p.First), uint64(p.Frames), uint64(p.Last), p.Timestamp, p.Latest-p.Timestamp,
				uint64(s.Last-p.Arrival), uint64(p.Offset), uint64(p.End-p.Offset))
		}
		return b
	})
}

func decodeSummary(b []byte) (s Summary, size int, err error) {
	in, size := openEnvelope(b)
	kind := in.number()
	s.Size, s.Last = uint32(in.upTo(MaxSize)), int64(in.number())
	s.Spans = make([]Span, in.upTo(uint64(min(SealGroups, len(in.rest)))))
	for i := range s.Spans {
		p := &s.Spans[i]
		p.Group, p.First = in.number(), uint16(in.upTo(moq.MaxFrames))
		p.Frames, p.Last = uint16(in.upTo(moq.MaxFrames-uint64(p.First))), Kind(in.upTo(uint64(Cut)))
		p.Timestamp = in.number()
		p.Latest, p.Arrival = p.Timestamp+in.number(), s.Last-int64(in.number())
		p.Offset = uint32(in.upTo(uint64(s.Size)))
		p.End = p.Offset + uint32(in.upTo(uint64(s.Size-p.Offset)))
	}
	if in.failed || len(in.rest) > 0 || kind != uint64(footerKind) || len(s.Spans) == 0 {
		return Summary{}, 0, ErrDamaged
	}
	return s, size, nil
}
