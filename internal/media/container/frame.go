package container

import (
	"errors"
	"math/bits"

	"github.com/quic-go/quic-go/quicvarint"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
)

// Frame is a frame of a track.
type Frame struct {
	Index                int    // in its group
	Timestamp, Timescale uint64 // as MoQ carries them
	Payload              []byte
}

const microseconds = 1_000_000

// The properties of LOC. Up to draft 03 the timestamp had another number.
const locOldTimestamp, locTimescale, locPrivate, locTimestamp = 0x06, 0x08, 0x0a, 0x10

var errHeader = errors.New("a frame without a valid timestamp")

// unwrap returns a frame with its presentation time, and only the codec's data.
func unwrap(container string, format videoFormat, f Frame) (Frame, error) {
	in := varints{b: f.Payload}
	switch container {
	case catalog.Legacy:
		f.Timestamp, f.Timescale = in.next(), microseconds
	case catalog.HangLOC:
		f.Timestamp, f.Timescale, in.short = locTime(in.block())
	case catalog.Raw:
	case catalog.CTS:
		f.Timestamp += in.next()
	default:
		// From draft 04 on a block of private properties comes first, and nothing tells the drafts apart. No encoder's frame begins
		// like an empty block, and NAL units do not begin like any block.
		if len(in.b) >= 2 && in.b[0] == locPrivate && (in.b[1] == 0 || format.hasNALUnits()) {
			in.next()
			in.block()
		}
	}
	if f.Payload = in.b; in.short {
		return Frame{}, errHeader
	}
	return f, nil
}

// locTime reads properties. Each type is the difference to the one before, and odd ones have bytes in place of a number.
func locTime(properties []byte) (timestamp, timescale uint64, invalid bool) {
	in, found := varints{b: properties}, false
	timescale = microseconds
	for id := uint64(0); len(in.b) > 0; {
		switch id += in.next(); {
		case id%2 == 1:
			in.block()
		case id == locTimestamp, id == locOldTimestamp:
			timestamp, found = in.next(), true
		case id == locTimescale:
			timescale = in.next()
		default:
			in.next()
		}
	}
	return timestamp, timescale, in.short || !found
}

// varints reads QUIC's numbers. Past the end they are 0, and short is set.
type varints struct {
	b     []byte
	short bool
}

func (v *varints) next() uint64 {
	n, size, err := quicvarint.Parse(v.b)
	if v.b = v.b[size:]; err != nil {
		v.b, v.short = nil, true
	}
	return n
}

// block reads a length and as many bytes.
func (v *varints) block() (b []byte) {
	if n := v.next(); n <= uint64(len(v.b)) {
		b, v.b = v.b[:n], v.b[n:]
	} else {
		v.b, v.short = nil, true
	}
	return b
}

// Time returns the timestamp in another timescale, of at most 2^30. ok is false beyond 2^32 seconds, within which Unix time fits.
func (f Frame) Time(timescale uint32) (units int64, ok bool) {
	if f.Timescale == 0 || f.Timestamp/f.Timescale >= 1<<32 || timescale > 1<<30 {
		return 0, false
	}
	hi, lo := bits.Mul64(f.Timestamp, uint64(timescale))
	n, rest := bits.Div64(hi, lo, f.Timescale)
	if rest > f.Timescale/2 {
		n++
	}
	return int64(n), true
}
