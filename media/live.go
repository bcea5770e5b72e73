package media

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/opus"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// LiveClock is the timescale of the times that a [Live] takes.
const LiveClock = 90_000

const (
	// probeTime and probeSamples bound, with MaxFrame, what waits while the format of a stream is unknown.
	probeTime, probeSamples = 3 * time.Second, 4096
	// stallTime is how long a rendition may be silent while others continue.
	stallTime = 3 * time.Second
)

// Live turns the elementary streams of an encoder into tracks and samples. The first samples wait until the formats of all streams
// are known, for 3 s at most. A rendition that stops, as WebRTC's do when bandwidth is short, is unlisted until its next key
// frame. One goroutine at a time uses a Live and its streams.
type Live struct {
	to      Sink
	streams []*Stream
	listed  []*Track

	probed    bool
	queue     []queued
	queueSize int
}

// queued is a sample that waits for the formats of other streams.
type queued struct {
	track *Track
	Sample
}

// Stream is the video or audio of a [Live]. Its codec is set before its first frame, and may change.
type Stream struct {
	in      *Live
	track   *Track // nil while its format is unknown
	started bool

	codec   VideoCodec
	format  format
	dts     int64
	silent  time.Duration // how far other renditions have advanced since dts, together
	stalled bool

	config   string                    // of audio, to notice a change
	duration func(packet []byte) int64 // in samples
	next     int64                     // when the last packet ends
}

// NewLive returns a source that delivers to a sink.
func NewLive(to Sink) *Live { return &Live{to: to} }

// Add adds a stream, at any time.
func (l *Live) Add() *Stream {
	s := &Stream{in: l}
	l.streams = append(l.streams, s)
	return s
}

// Flush stops waiting for streams whose format is unknown.
func (l *Live) Flush() error {
	queue := l.queue
	l.probed, l.queue = true, nil
	for _, q := range queue {
		if err := l.write(q.track, q.Sample); err != nil {
			return err
		}
	}
	return nil
}

// write queues or delivers a sample, after the list of tracks if that has changed.
func (l *Live) write(t *Track, s Sample) error {
	all := make([]*Track, 0, 8)
	for _, s := range l.streams {
		if s.track != nil && !s.stalled {
			all = append(all, s.track)
		}
	}
	if !l.probed {
		l.queue = append(l.queue, queued{t, s})
		l.queueSize += len(s.Payload)
		waited := t.Time(s.DTS) - l.queue[0].track.Time(l.queue[0].DTS)
		if len(all) < len(l.streams) && waited < probeTime && len(l.queue) < probeSamples && l.queueSize < MaxFrame {
			return nil
		}
		return l.Flush()
	}
	if !slices.Contains(all, t) { // replaced while it was queued
		return nil
	}
	if !slices.Equal(all, l.listed) {
		l.listed = slices.Clone(all)
		if err := l.to.Tracks(l.listed); err != nil {
			return err
		}
	}
	return l.to.Sample(t, s)
}

var errNoCodec = errors.New("media: the codec of the stream is not set")

// SetVideo sets the codec of a video stream. Its parameters come with the frames.
func (s *Stream) SetVideo(codec VideoCodec) {
	if codec != s.codec {
		*s = Stream{in: s.in, codec: codec, format: codec.format()}
	}
}

// WriteVideo takes one frame: the NAL units of H.264 and H.265 without start codes or length prefixes, the OBUs of AV1 without
// size fields, or the frame of VP9. Parameter sets may come with it or in a call of their own before it.
func (s *Stream) WriteVideo(pts, dts int64, units [][]byte) error {
	if s.format == nil {
		return errNoCodec
	}
	payload, key, codec, err := s.format.take(units)
	if err == nil && codec != nil {
		s.track, err = newTrack(LiveClock, codec)
	}
	if err != nil {
		return fmt.Errorf("video: %w", err)
	}
	if s.track == nil || len(payload) == 0 || !key && (!s.started || s.stalled) {
		return nil
	}
	if step := s.track.Time(dts - s.dts); s.started && step > 0 {
		s.in.advance(min(step, stallTime/10)) // a pause of all renditions is no stall
	}
	s.started, s.stalled, s.silent, s.dts = true, false, 0, dts
	return s.in.write(s.track, Sample{DTS: dts, PTS: pts, Key: key, Payload: payload})
}

// advance notes that one rendition has advanced by step, and finds those that have stalled.
func (l *Live) advance(step time.Duration) {
	others := -1
	for _, s := range l.streams {
		if s.format != nil {
			others++
		}
	}
	for _, s := range l.streams {
		if s.format != nil && !s.stalled {
			s.silent += step
			s.stalled = s.silent > stallTime*time.Duration(others)
		}
	}
}

// SetAAC sets the format of an audio stream by its AudioSpecificConfig.
func (s *Stream) SetAAC(config []byte) error {
	var c mpeg4audio.AudioSpecificConfig
	if err := c.Unmarshal(config); err != nil {
		return fmt.Errorf("AAC parameters: %w", err)
	}
	return s.setAudio("aac"+string(config), c.SampleRate, &codecs.MPEG4Audio{Config: c}, func([]byte) int64 { return mpeg4audio.SamplesPerAccessUnit })
}

// SetOpus sets the format of an audio stream.
func (s *Stream) SetOpus(channels int) error {
	return s.setAudio(fmt.Sprint("opus", channels), 48_000, &codecs.Opus{ChannelCount: channels}, opus.PacketDuration2)
}

func (s *Stream) setAudio(config string, rate int, codec codecs.Codec, duration func([]byte) int64) error {
	if config == s.config {
		return nil
	}
	t, err := newTrack(uint32(rate), codec)
	if err == nil {
		*s = Stream{in: s.in, track: t, config: config, duration: duration}
	}
	return err
}

// WriteAudio takes packets that follow each other from pts on. It keeps them.
func (s *Stream) WriteAudio(pts int64, packets ...[]byte) error {
	if s.duration == nil {
		return errNoCodec
	}
	rate := int64(s.track.Timescale)
	// Rounded as they are, the times do not add up: what follows without a gap is counted in samples.
	if start := rescale(pts, LiveClock, rate); !s.started || start < s.next-rate/20 || start > s.next+rate/20 {
		s.started, s.next = true, start
	}
	for i, p := range packets {
		if len(p) == 0 {
			continue
		}
		n := s.duration(p)
		delay := s.track.Time(n * int64(len(packets)-1-i))
		if err := s.in.write(s.track, Sample{DTS: s.next, PTS: s.next, Duration: uint32(n), Key: true, Payload: p, Delay: delay}); err != nil {
			return err
		}
		s.next += n
	}
	return nil
}
