package ffmpeg

import (
	"bufio"
	"errors"
	"fmt"
	"io"
)

// TimeMask has the bits of a packet's time that ffmpeg returns. They wrap after 24 days.
const TimeMask = 1<<31 - 1

// flvReader reads H.264 or AAC from FLV (Adobe's specification 10.1, annex E). ffmpeg writes a packet of FLV at once, whereas
// one of MP4 or MPEG-TS is complete only when the next begins.
type flvReader struct {
	in     *bufio.Reader
	begun  bool
	config []byte // the last avcC or AudioSpecificConfig
}

var (
	errNotH264 = errors.New("the encoder does not make H.264")
	errBFrames = errors.New("the encoder makes B-frames")
)

func (r *flvReader) next() (Packet, error) {
	const audioTag, videoTag, avc, keyFrame, sequenceHeader, coded = 8, 9, 7, 1, 0, 1
	for {
		kind, p, err := r.tag()
		if err != nil {
			return Packet{}, err
		}
		body := p.Data
		switch {
		case kind == audioTag && len(body) > 2:
			p.Key, p.Data = true, body[2:]
		case kind != videoTag || len(body) <= 5:
			continue
		case body[0]&0x8f != avc:
			return Packet{}, errNotH264
		case uint24(body[2:]) != 0:
			return Packet{}, errBFrames
		default:
			p.Key, p.Data = body[0]>>4 == keyFrame, body[5:]
		}
		switch body[1] {
		case sequenceHeader:
			r.config = p.Data
		case coded:
			p.Config = r.config
			return p, nil
		}
	}
}

// tag reads the type, time and body of the next tag. Its size has 24 bits.
func (r *flvReader) tag() (kind byte, p Packet, err error) {
	const fileHeader, tagHeader, previousSize = 9, 11, 4
	if !r.begun {
		r.begun = true
		if _, err := r.in.Discard(fileHeader + previousSize); err != nil {
			return 0, p, err
		}
	}
	var head [tagHeader]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return 0, p, err
	}
	body := make([]byte, uint24(head[1:])+previousSize)
	if _, err := io.ReadFull(r.in, body); err != nil {
		return 0, p, fmt.Errorf("read a packet: %w", err)
	}
	return head[0], Packet{Time: (int64(head[7])<<24 | uint24(head[4:])) & TimeMask, Data: body[:len(body)-previousSize]}, nil
}

func uint24(b []byte) int64 { return int64(b[0])<<16 | int64(b[1])<<8 | int64(b[2]) }
