package trunk

import (
	"encoding/binary"
	"fmt"
)

// A frame is a header of 1, 8 and 4 bytes in network order, and perhaps data.
type header struct {
	kind   byte
	stream uint64
	value  uint32
}

const headerSize = 13

const (
	openFrame   = iota // the first data of a new stream; value is its length
	dataFrame          // value is the length of the data
	creditFrame        // the receiver of the frame may send value more bytes
	endFrame           // the stream is complete, in both directions
	abortFrame         // the stream is cut short
)

func (h header) append(b []byte) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(append(b, h.kind), h.stream), h.value)
}

// parseFrame returns the first frame of b, and its size; 0 = it is incomplete.
func parseFrame(b []byte) (h header, data []byte, size int, err error) {
	if len(b) < headerSize {
		return h, nil, 0, nil
	}
	h = header{b[0], binary.BigEndian.Uint64(b[1:]), binary.BigEndian.Uint32(b[9:])}
	switch {
	case h.kind > abortFrame || h.value > MaxWindow:
		return h, nil, 0, fmt.Errorf("malformed frame %v", h)
	case h.kind > dataFrame:
		return h, nil, headerSize, nil
	}
	if size = headerSize + int(h.value); len(b) < size {
		return h, nil, 0, nil
	}
	return h, b[headerSize:size], size, nil
}
