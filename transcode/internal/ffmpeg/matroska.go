package ffmpeg

import (
	"encoding/binary"
	"math"
	"slices"
	"time"
)

// Input describes the packets that a process is given. They travel as Matroska (RFC 9559), which carries every codec of a
// source. With fragmented MP4, ffmpeg would keep an index entry for every packet for as long as it runs.
type Input struct {
	Codec  string // Matroska's CodecID, such as "V_VP9"
	Config []byte // its CodecPrivate

	Width, Height        int // of video
	FrameRate            float64
	SampleRate, Channels int // of audio
}

// The ids of elements (RFC 8794, section 11.2, and RFC 9559, section 5).
const (
	idEBML, idDocType                      = "\x1a\x45\xdf\xa3", "\x42\x82"
	idSegment, idInfo, idTimestampScale    = "\x18\x53\x80\x67", "\x15\x49\xa9\x66", "\x2a\xd7\xb1"
	idTracks, idTrackEntry, idTrackNumber  = "\x16\x54\xae\x6b", "\xae", "\xd7"
	idTrackType, idCodecID, idCodecPrivate = "\x83", "\x86", "\x63\xa2"
	idDefaultDuration                      = "\x23\xe3\x83"
	idVideo, idPixelWidth, idPixelHeight   = "\xe0", "\xb0", "\xba"
	idAudio, idFrequency, idChannels       = "\xe1", "\xb5", "\x9f"
	idCluster, idTimestamp, idSimpleBlock  = "\x1f\x43\xb6\x75", "\xe7", "\xa3"

	unknownSize = "\xff"
)

// header returns what precedes the first packet.
func (in Input) header() []byte {
	const video, audio = 1, 2
	track := [][]byte{number(idTrackNumber, 1), element(idCodecID, []byte(in.Codec))}
	if len(in.Config) > 0 {
		track = append(track, element(idCodecPrivate, in.Config))
	}
	if in.Channels > 0 {
		track = append(track, number(idTrackType, audio),
			element(idAudio, number(idFrequency, math.Float64bits(float64(in.SampleRate))), number(idChannels, uint64(in.Channels))))
	} else {
		track = append(track, number(idTrackType, video), number(idDefaultDuration, uint64(float64(time.Second)/in.FrameRate)),
			element(idVideo, number(idPixelWidth, uint64(in.Width)), number(idPixelHeight, uint64(in.Height))))
	}
	return slices.Concat(element(idEBML, element(idDocType, []byte("matroska"))), []byte(idSegment+unknownSize),
		element(idInfo, number(idTimestampScale, uint64(time.Millisecond))), element(idTracks, element(idTrackEntry, track...)))
}

// appendCluster appends a cluster of one packet.
func appendCluster(b []byte, p Packet) []byte {
	const track1, keyFrame = 0x81, 0x80
	block := []byte{track1, 0, 0, 0}
	if p.Key {
		block[3] = keyFrame
	}
	head := append(appendHead(number(idTimestamp, uint64(p.Time)), idSimpleBlock, len(block)+len(p.Data)), block...)
	return append(append(appendHead(b, idCluster, len(head)+len(p.Data)), head...), p.Data...)
}

// appendHead appends an element's id and its size, in eight bytes.
func appendHead(b []byte, id string, size int) []byte {
	return binary.BigEndian.AppendUint64(append(b, id...), 1<<56|uint64(size))
}

func element(id string, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	return append(appendHead(nil, id, len(content)), content...)
}

func number(id string, n uint64) []byte {
	return binary.BigEndian.AppendUint64(appendHead(nil, id, 8), n)
}
