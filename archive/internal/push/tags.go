package push

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/bluenviron/gortmplib/pkg/amf0"
)

// The tags of FLV and of enhanced RTMP (version 2) are made here, since gortmplib's writer marks no key frame of the enhanced
// codecs, keeps one parameter set of each kind, and panics on those that it cannot parse. Samples and configurations of MP4 go
// into them unchanged.

// The bits of a tag's first byte.
const (
	keyFrame, interFrame = 0x10, 0x20
	enhancedVideo        = 0x80
	enhancedAudio        = 0x90
	flvH264              = 7
	flvAAC               = 10
	aacTag               = flvAAC<<4 | 0x0f // rate, size and channels are fixed for AAC
)

// The packet types, which both kinds of tags share.
const sequenceStart, codedFrames = 0, 1

// codec says how a track is sent.
type codec struct {
	fourCC string // of enhanced RTMP; "" = H.264 or AAC, in the form that every server takes
	config []byte
}

func codecOf(t *track) (c codec, err error) {
	box, description := t.init.EntryBox, t.Description
	switch kind, _, _ := strings.Cut(t.Codec, "."); {
	case kind == "avc1" || kind == "avc3":
		c = codec{"", box("avcC")}
	case kind == "hvc1" || kind == "hev1":
		c = codec{"hvc1", box("hvcC")}
	case kind == "av01":
		c = codec{"av01", box("av1C")}
	case strings.HasPrefix(t.Codec, "mp4a.40."):
		c = codec{"", t.AACConfig()}
	case kind == "opus" && len(description) == 0 && t.Channels <= 2: // the header of RFC 7845, section 5.1, at 48 kHz
		c = codec{"Opus", append([]byte("OpusHead\x01"), byte(t.Channels), 0, 0, 0x80, 0xbb, 0, 0, 0, 0, 0)}
	case kind == "opus":
		c = codec{"Opus", description}
	}
	if len(c.config) == 0 {
		return c, fmt.Errorf("%q is not restreamed: want H.264, H.265 or AV1, and AAC or Opus, with their configuration", t.Codec)
	}
	return c, nil
}

// tag returns the message for a configuration or a sample. offset is that of the presentation time, in milliseconds.
func (t *track) tag(packet byte, key bool, offset int32, payload []byte) message {
	fourCC := []byte(t.codec.fourCC)
	frame := byte(interFrame)
	if key {
		frame = keyFrame
	}
	composition := binary.BigEndian.AppendUint32(nil, uint32(offset))[1:]
	m := message{kind: videoMessage, payload: payload}
	switch {
	case !t.init.Video && len(fourCC) == 0:
		m.kind, m.header = audioMessage, []byte{aacTag, packet}
	case !t.init.Video:
		m.kind, m.header = audioMessage, append([]byte{enhancedAudio | packet}, fourCC...)
	case len(fourCC) == 0:
		m.header = append([]byte{frame | flvH264, packet}, composition...)
	case packet == codedFrames && t.codec.fourCC == "hvc1":
		m.header = slices.Concat([]byte{enhancedVideo | frame | packet}, fourCC, composition)
	default:
		m.header = append([]byte{enhancedVideo | frame | packet}, fourCC...)
	}
	return m
}

func (c choice) metadata() message {
	var fields amf0.ECMAArray
	add := func(key string, value float64) {
		if value > 0 {
			fields = append(fields, amf0.ObjectEntry{Key: key, Value: value})
		}
	}
	for _, t := range c {
		if t == nil {
			continue
		}
		id := func(usual float64) float64 {
			if t.codec.fourCC == "" {
				return usual
			}
			return float64(binary.BigEndian.Uint32([]byte(t.codec.fourCC)))
		}
		if t.init.Video {
			add("videocodecid", id(flvH264))
			add("width", float64(t.Width))
			add("height", float64(t.Height))
			add("framerate", t.FrameRate)
		} else {
			add("audiocodecid", id(flvAAC))
			add("audiosamplerate", float64(t.SampleRate))
			add("audiochannels", float64(t.Channels))
		}
	}
	payload, _ := amf0.Data{"@setDataFrame", "onMetaData", fields}.Marshal() // it takes all of these types
	return message{kind: dataMessage, payload: payload}
}
