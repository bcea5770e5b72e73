package push

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"

	"github.com/moqmesh/moqmesh/internal/cmaf"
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
	// The boxes of a visual sample entry follow 78 bytes of fields (ISO/IEC 14496-12, section 12.1.3).
	box := func(name string) []byte { return cmaf.Child(t.init.Entry[min(8+78, len(t.init.Entry)):], name) }
	description, _ := hex.DecodeString(t.Description) // what is not hex counts as missing
	switch kind, _, _ := strings.Cut(t.Codec, "."); {
	case kind == "avc1" || kind == "avc3":
		c = codec{"", box("avcC")}
	case kind == "hvc1" || kind == "hev1":
		c = codec{"hvc1", box("hvcC")}
	case kind == "av01":
		c = codec{"av01", box("av1C")}
	case t.Codec == "mp4a.40.2" && len(description) == 0: // AAC-LC needs no more than the catalog says
		config := mpeg4audio.AudioSpecificConfig{Type: mpeg4audio.ObjectTypeAACLC, SampleRate: t.SampleRate, ChannelConfig: uint8(min(t.Channels, 7))}
		c.config, _ = config.Marshal() // nil after an error
	case strings.HasPrefix(t.Codec, "mp4a.40."):
		c = codec{"", description}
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

// muxer turns samples into a stream that begins at time 0, with a key frame if there is video.
type muxer struct {
	tracks []*track // video first
	begun  bool
	zero   time.Duration
	last   map[*track]time.Duration // the highest decode time that was sent
}

// maxStepBack is how far a track's time can go back without counting as a restart of its source, as for [media.Writer].
const maxStepBack = time.Second

// messages returns what to send for a sample; nothing for one from before the start. Servers want times that do not
// decrease, so after a small step back a track's time stands still, and a larger one is an error: it takes a new stream.
func (m *muxer) messages(t *track, s cmaf.Sample) (out []message, err error) {
	dts := t.time(s.DTS)
	if !m.begun && t == m.tracks[0] && s.Key {
		m.begun, m.zero, m.last = true, dts, make(map[*track]time.Duration)
		out = append(out, m.metadata())
		for _, t := range m.tracks {
			out = append(out, t.tag(sequenceStart, true, 0, t.codec.config))
		}
	}
	last, sent := m.last[t]
	switch {
	case !m.begun, !sent && dts < m.zero:
		return nil, nil
	case sent && dts < last-maxStepBack:
		return nil, fmt.Errorf("the time of track %q has gone back by %v", t.name, last-dts)
	case !sent || dts > last:
		m.last[t] = dts
	}
	milliseconds := func(at time.Duration) int64 { return (at - m.zero).Round(time.Millisecond).Milliseconds() }
	sample := t.tag(codedFrames, s.Key, int32(milliseconds(t.time(s.PTS))-milliseconds(dts)), s.Payload)
	sample.time = uint32(milliseconds(m.last[t]))
	return append(out, sample), nil
}

func (m *muxer) metadata() message {
	var fields amf0.ECMAArray
	add := func(key string, value float64) {
		if value > 0 {
			fields = append(fields, amf0.ObjectEntry{Key: key, Value: value})
		}
	}
	for _, t := range m.tracks {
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
