package lite07

import (
	"fmt"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// MaxTimestamp is the highest timestamp of a frame.
const MaxTimestamp = 1<<61 - 1

// Layout says which fields the header of a frame has, besides its size.
type Layout struct {
	Delta    bool // all frames of a track with a timescale, except frame 0 of a group
	Inflated bool // all frames of a track with compression
}

// FrameHeader is FRAME without its payload, or GROUP_END.
type FrameHeader struct {
	End bool // it is GROUP_END, the last thing on its stream
	// Delta leads to the frame's timestamp, or to the group's end. It counts from the previous frame on the stream, or else
	// from the group's start.
	Delta    uint64
	Size     uint64 // of the payload that follows
	Inflated uint64 // its size without compression
}

// Append appends the header. It does not allocate.
func (h FrameHeader) Append(b []byte, l Layout) []byte {
	if h.End {
		return enc.AppendVarint(append(b, 0), h.Delta)
	}
	if b = enc.AppendVarint(b, h.Size+1); l.Delta {
		b = enc.AppendVarint(b, h.Delta)
	}
	if l.Inflated {
		b = enc.AppendVarint(b, h.Inflated)
	}
	return b
}

// ParseFrameHeader takes a header off the front of b, and returns how many bytes that was; 0 if b ends before it does. A size
// above lite.MaxFrame is wire.ErrTooLarge. It does not allocate.
func ParseFrameHeader(b []byte, l Layout) (h FrameHeader, n int, err error) {
	r := wire.NewReader(enc, b)
	size, isFrame := r.Optional()
	h.End, h.Size = !isFrame, size
	if h.End || l.Delta {
		h.Delta = r.Varint()
	}
	if isFrame && l.Inflated {
		h.Inflated = r.Varint()
	}
	if r.Err() != nil { // every varint is valid, so b is too short
		return FrameHeader{}, 0, nil //nolint:nilerr // the caller reads on
	}
	if largest := max(h.Size, h.Inflated); largest > lite.MaxFrame {
		return FrameHeader{}, 0, fmt.Errorf("frame of %d bytes: %w", largest, wire.ErrTooLarge)
	}
	return h, len(b) - r.Len(), nil
}
