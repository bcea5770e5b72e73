package lite

import (
	"fmt"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// AppendFrameHeader appends what precedes the payload of a frame on a group or
// fetch stream: from 05 on the timestamp as a delta against that of the frame
// before on the stream, the first against 0, then the payload's size. Callers
// keep delta within wire.MinDelta and wire.MaxDelta.
func AppendFrameHeader(b []byte, v Version, delta int64, size uint64) []byte {
	enc := v.Encoding()
	if v.HasTimestamps() {
		b = enc.AppendZigzag(b, delta)
	}
	return enc.AppendVarint(b, size)
}

// ParseFrameHeader takes a frame header off the front of b and returns how many
// bytes it took: 0 when b ends before it does. Up to 04 delta is 0. A size
// above MaxFrame is wire.ErrTooLarge. It never asks for more than 18 bytes and
// does not allocate.
func ParseFrameHeader(b []byte, v Version) (delta int64, size uint64, n int, err error) {
	enc := v.Encoding()
	if v.HasTimestamps() {
		u, used, err := enc.Parse(b)
		if err != nil {
			return 0, 0, 0, fmt.Errorf("decode frame: timestamp: %w", err)
		}
		if used == 0 {
			return 0, 0, 0, nil
		}
		delta, n = wire.Unzigzag(u), used
	}
	size, used, err := enc.Parse(b[n:])
	if err == nil && size > MaxFrame {
		err = wire.ErrTooLarge
	}
	if err != nil {
		return 0, 0, 0, fmt.Errorf("decode frame: size %d: %w", size, err)
	}
	if used == 0 {
		return 0, 0, 0, nil
	}
	return delta, size, n + used, nil
}

// endSize takes the place of a frame's size in what [AppendGroupEnd] appends.
const endSize = MaxFrame + 1

// AppendGroupEnd appends where a group ends, after its last frame. It is sent only to a peer whose [Setup] has Details.
func AppendGroupEnd(b []byte, end uint64) []byte {
	return wire.AppendVarint(wire.AppendVarint(b, end), endSize)
}

// ParseGroupEnd is for bytes that [ParseFrameHeader] has refused. n is 0 unless they are from AppendGroupEnd.
func ParseGroupEnd(b []byte) (end uint64, n int) {
	r := wire.NewReader(wire.QUIC, b)
	if end = r.Varint(); r.Varint() != endSize {
		return 0, 0
	}
	return end, len(b) - r.Len()
}

// FrameTime returns the timestamp that delta leads to from prev. ok is false
// where that is outside 0 to wire.MaxVarint, which fails the group.
func FrameTime(prev uint64, delta int64) (next uint64, ok bool) {
	next = prev + uint64(delta) // a negative sum wraps to above MaxVarint
	return next, next <= wire.MaxVarint
}

// Datagram is a whole group of one frame in a QUIC datagram. 05 and later.
type Datagram struct {
	Subscribe uint64 // id of the subscription it belongs to
	Sequence  uint64 // of the group in its track
	Timestamp uint64 // absolute, in the track's timescale
	Payload   []byte
}

// Append appends the datagram, which has no length around it.
func (m Datagram) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = enc.AppendVarint(b, m.Subscribe)
	b = enc.AppendVarint(b, m.Sequence)
	b = enc.AppendVarint(b, m.Timestamp)
	return append(b, m.Payload...)
}

// DecodeDatagram decodes a datagram. Payload aliases b.
func DecodeDatagram(b []byte, v Version) (m Datagram, err error) {
	r := v.reader(b)
	m.Subscribe = r.Varint()
	m.Sequence = r.Varint()
	m.Timestamp = r.Varint()
	m.Payload = r.Rest()
	return m, finish(&r, "datagram")
}
