// Package chunk is the file format in which an archive keeps frames; docs/reference/archive-format.md specifies it.
//
// A chunk is a header, records in the order in which they arrived, and a footer that locates each group. It is only ever
// appended to, and each record has a checksum, so a chunk that was cut off anywhere is valid up to there.
package chunk

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/moqmesh/moqmesh/moq"
)

// Header begins each chunk. Its last byte is the version of the format.
const Header = "MOQCHNK\x01"

const (
	// SealSize and SealGroups are the size and the number of groups at which a chunk takes no more records.
	SealSize, SealGroups = 16 << 20, 8192
	// MaxSize bounds a chunk: one that is nearly full, a frame of the largest size, and the footer.
	MaxSize = SealSize + moq.MaxFrame + 1<<20

	// envelopeSize is that of the length and the checksum before each body.
	envelopeSize = 8
)

var (
	// ErrDamaged is the error for bytes that are cut off, or are not what was written.
	ErrDamaged = errors.New("damaged data")
	// ErrVersion is the error for a file of a later release.
	ErrVersion = errors.New("written in a newer format")
)

// Kind says what a record is.
type Kind uint8

// The kinds of records. A group ends with Whole or Cut, or never.
const (
	Frame Kind = 1 + iota
	Whole      // the group is complete
	Cut        // the rest of the group is lost

	footerKind
)

// Record is a frame, or the end of a group.
type Record struct {
	Kind      Kind
	Group     uint64
	Index     int    // of the frame in its group; for an end, the number of frames
	Timestamp uint64 // in units of the track's timescale; 0 for an end
	Arrival   int64  // in milliseconds since 1970
	Payload   []byte
}

// Append encodes r.
func (r Record) Append(b []byte) []byte {
	return appendEnvelope(b, func(b []byte) []byte {
		b = append(b, byte(r.Kind))
		b = appendNumbers(b, r.Group, uint64(r.Index), r.Timestamp, uint64(r.Arrival))
		return append(b, r.Payload...)
	})
}

// Decode reads the record at the start of b, and returns its size. The payload aliases b.
func Decode(b []byte) (r Record, size int, err error) {
	in, size := openEnvelope(b)
	r.Kind = Kind(in.upTo(uint64(Cut)))
	r.Group, r.Index, r.Timestamp, r.Arrival = in.number(), int(in.upTo(moq.MaxFrames)), in.number(), int64(in.number())
	r.Payload = in.rest
	if in.failed || r.Kind == 0 {
		return Record{}, 0, ErrDamaged
	}
	return r, size, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendEnvelope appends a body behind its length and its CRC-32C.
func appendEnvelope(b []byte, appendBody func([]byte) []byte) []byte {
	start := len(b)
	b = appendBody(append(b, make([]byte, envelopeSize)...))
	body := b[start+envelopeSize:]
	binary.BigEndian.PutUint32(b[start:], uint32(len(body)))
	binary.BigEndian.PutUint32(b[start+4:], crc32.Checksum(body, castagnoli))
	return b
}

// openEnvelope returns a reader of the body at the start of b, and the size of the envelope with the body.
func openEnvelope(b []byte) (body reader, size int) {
	if len(b) < envelopeSize || uint64(binary.BigEndian.Uint32(b)) > uint64(len(b)-envelopeSize) {
		return reader{failed: true}, 0
	}
	size = envelopeSize + int(binary.BigEndian.Uint32(b))
	if crc32.Checksum(b[envelopeSize:size], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return reader{failed: true}, 0
	}
	return reader{rest: b[envelopeSize:size:size]}, size
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// reader reads numbers. After a failure it returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if r.failed = r.failed || size <= 0; r.failed {
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) upTo(most uint64) uint64 {
	n := r.number()
	if r.failed = r.failed || n > most; r.failed {
		return 0
	}
	return n
}
