package ingest

import (
	"bytes"
	"errors"
)

// The bodies of RTMP's audio and video messages are tags of FLV (FLV 10.1, annex E.4), or those of Enhanced RTMP v2.

// flvPacket is what a message has for one track.
type flvPacket struct {
	track  uint8
	codec  string // its FourCC, also if the message has an older number; "" = none that is known
	number int    // that older number
	config bool   // data is the configuration of the codec, and not a frame
	shift  int    // the composition time, in milliseconds
	stereo bool   // of G.711, whose data does not tell
	data   []byte
}

// The packet types of Enhanced RTMP.
const (
	exSequenceStart, exCodedFrames = 0, 1
	exSequenceEnd                  = 2
	exFramesWithoutShift           = 3 // video
	exMetadata                     = 4 // colours of video, or the order of audio channels
	exAudioTracks, exVideoTracks   = 5, 6
	exModEx                        = 7
)

// The forms of a message with tracks.
const oneTrack, manyTracks, manyCodecs = 0, 1, 2

var errTag = errors.New("malformed or unknown FLV tag")

// flvTag reads a tag. Beyond its end it gives nothing, and notes that.
type flvTag struct {
	rest  []byte
	short bool
}

func (t *flvTag) take(n int) (b []byte) {
	if n > len(t.rest) {
		t.rest, t.short = nil, true
		return nil
	}
	b, t.rest = t.rest[:n:n], t.rest[n:]
	return b
}

func (t *flvTag) uint(size int) (n int) {
	for _, b := range t.take(size) {
		n = n<<8 | int(b)
	}
	return n
}

func (t *flvTag) nibbles() (high, low int) {
	b := t.uint(1)
	return b >> 4, b & 0xF
}

// shift reads a composition time, which has a sign.
func (t *flvTag) shift() int { return int(int32(t.uint(3)<<8) >> 8) }

// readFLV calls take for each packet in a tag, which is given as its first byte and the rest. It returns errTag, or what take does.
func readFLV(video bool, first byte, rest []byte, take func(flvPacket) error) error {
	const enhancedVideo, commandFrame, enhancedAudio = 8, 5, 9
	t, high, low := &flvTag{rest: rest}, int(first>>4), int(first&0xF)
	p := flvPacket{number: high}
	if video {
		p.number = low
	}
	kind := exCodedFrames // the older types 0 to 2 mean the same
	switch {
	case video && high&^enhancedVideo == commandFrame && (high == commandFrame || low != exMetadata && low != exModEx):
		return errTag
	case video && high&enhancedVideo != 0, !video && high == enhancedAudio:
		return t.enhanced(video, low, take)
	case video && (low == 7 || low == 12): // 12 is in no specification, but common
		p.codec = "avc1"
		if low == 12 {
			p.codec = "hvc1"
		}
		kind, p.shift = t.uint(1), t.shift()
	case !video && high == 10:
		p.codec, kind = "mp4a", t.uint(1)
	case !video && (high == 2 || high == 14):
		p.codec = ".mp3"
	case !video && high == 7:
		p.codec, p.stereo = "alaw", low&1 == 1
	case !video && high == 8:
		p.codec, p.stereo = "ulaw", low&1 == 1
	}
	switch {
	case t.short || kind > exSequenceEnd:
		return errTag
	case kind == exSequenceEnd:
		return nil
	}
	p.config, p.data = kind == exSequenceStart, t.rest
	return take(p)
}

// enhanced reads the rest of an ExVideoTagHeader or ExAudioTagHeader, and the body.
func (t *flvTag) enhanced(video bool, kind int, take func(flvPacket) error) error {
	whole := len(t.rest)
	for kind == exModEx { // the only one that is defined adds less than a millisecond to the time
		size := t.uint(1) + 1
		if size == 256 {
			size = t.uint(2) + 1
		}
		t.take(size)
		_, kind = t.nibbles()
	}
	form, numbered := oneTrack, video && kind == exVideoTracks || !video && kind == exAudioTracks
	if numbered {
		form, kind = t.nibbles()
	}
	switch {
	case t.short, form > manyCodecs, kind > exMetadata, !video && kind == exFramesWithoutShift:
		return errTag
	case kind == exSequenceEnd, kind == exMetadata:
		return nil
	}
	var codec string
	for first := true; first || len(t.rest) > 0; first = false {
		if first || form == manyCodecs {
			codec = string(t.take(4))
		}
		p, body := flvPacket{codec: codec, config: kind == exSequenceStart}, t
		if numbered {
			p.track = uint8(t.uint(1))
		}
		if form != oneTrack {
			body = &flvTag{rest: t.take(t.uint(3))}
		}
		if video && kind == exCodedFrames && (codec == "avc1" || codec == "hvc1") {
			p.shift = body.shift()
		}
		if p.data = body.take(len(body.rest)); t.short || body.short {
			return errTag
		}
		if len(p.data) < whole/2 { // who keeps a small packet must not keep a large message
			p.data = bytes.Clone(p.data)
		}
		if err := take(p); err != nil {
			return err
		}
	}
	return nil
}
