// Package testpack packs frames into MPEG-TS and RTP, in the many ways that the specifications allow or senders are known for.
package testpack

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph264"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph265"
	"github.com/pion/rtp"
)

// Clock is the timescale of a [Frame].
const Clock = 90_000

// Frame is the NAL units of a video frame, or one packet of audio.
type Frame struct {
	PTS, DTS int64
	Units    [][]byte
}

// Codec is what an RTP stream carries. Audio has 48 kHz.
type Codec int

// The codecs. A unit of MPEGTS is whole packets of a transport stream.
const (
	H264 Codec = iota
	H265
	AAC
	Opus
	MPEGTS
)

// Markers says which packets of video get the marker bit.
type Markers int

// The habits of senders. The first is that of the specifications.
const (
	MarkFrames Markers = iota
	MarkUnits
	MarkNothing
)

// RTP makes the packets of one stream. Their payload type is 96, or 33 for MPEG-TS.
type RTP struct {
	Codec   Codec
	Markers Markers
	Size    int    // of the largest payload of video; 0 = 1200
	Number  uint16 // of the next packet
	Zero    uint32 // the timestamp of the time 0
}

// VaryRTP returns a stream with random habits, whose numbers and timestamps soon wrap around.
func VaryRTP(rnd *rand.Rand, codec Codec) *RTP {
	return &RTP{codec, Markers(rnd.IntN(3)), 100 + rnd.IntN(1100), -uint16(rnd.IntN(50)), -rnd.Uint32N(Clock)}
}

// Timestamp converts the time of a frame.
func (r *RTP) Timestamp(pts int64) uint32 {
	if r.Codec == AAC || r.Codec == Opus {
		pts = pts * 48_000 / Clock
	}
	return r.Zero + uint32(pts)
}

// Pack returns the packets of a frame. One without units is an empty packet.
func (r *RTP) Pack(f Frame) (all []*rtp.Packet, err error) {
	together, kind := max(len(f.Units), 1), uint8(96)
	if r.Markers == MarkUnits {
		together = 1
	}
	if r.Codec == MPEGTS {
		kind = 33
	}
	for units := range slices.Chunk(f.Units, together) {
		packets, err := r.payloads(units)
		if err != nil {
			return nil, err
		}
		all = append(all, packets...)
	}
	if len(all) == 0 {
		all = []*rtp.Packet{{}}
	}
	for _, p := range all {
		marker := r.Codec > H265 || p.Marker && r.Markers != MarkNothing
		p.Header = rtp.Header{Version: 2, PayloadType: kind, Marker: marker, SequenceNumber: r.Number, Timestamp: r.Timestamp(f.PTS)}
		r.Number++
	}
	return all, nil
}

func (r *RTP) payloads(units [][]byte) ([]*rtp.Packet, error) {
	var e interface {
		Init() error
		Encode([][]byte) ([]*rtp.Packet, error)
	}
	switch size, n := cmp.Or(r.Size, 1200), len(units[0]); r.Codec {
	case H264:
		e = &rtph264.Encoder{PacketizationMode: 1, PayloadMaxSize: size}
	case H265:
		e = &rtph265.Encoder{PayloadMaxSize: size}
	case AAC: // RFC 3640, section 3.3.6
		return []*rtp.Packet{{Payload: append([]byte{0, 16, byte(n >> 5), byte(n << 3)}, units[0]...)}}, nil
	default:
		return []*rtp.Packet{{Payload: units[0]}}, nil
	}
	if err := e.Init(); err != nil {
		return nil, err
	}
	return e.Encode(units)
}
