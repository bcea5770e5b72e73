package media

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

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
// frame. Frames that cannot be carried are no errors: a [Warner] is told of them. One goroutine at a time uses a Live and its
// streams.
type Live struct {
	to      Sink
	streams []*Stream
	listed  []*Track

	timelines timelines                     // the kinds of events that the source has
	attach    func(from *Stream, s *Sample) // adds events to a sample; nil = the source has none

	used    bool  // a sample has been delivered
	dropped error // why the first frame was not

	patient   bool // the source is a file, so probing takes no time
	probed    bool
	queue     []queued
	queueSize int
}

// queued is a sample that waits for the formats of other streams.
type queued struct {
	stream *Stream
	track  *Track
	Sample
}

// Stream is the video or audio of a [Live]. Its codec is set before its first frame, and may change.
type Stream struct {
	in      *Live
	track   *Track // nil while its format is unknown
	name    string // in warnings; "" = by its kind
	started bool
	absent  bool // nobody waits for its format

	language string // as the source has it
	colour   Colour // of VP9, whose frames do not tell

	zero time.Time // the sender's time at the stream's time 0, by a report since the last sample

	codec   VideoCodec
	format  format
	lengths int // the size of NAL lengths in frames; 0 = 4
	dts     int64
	silent  time.Duration // how far other renditions have advanced since dts, together
	stalled bool
	written bool // dts is that of a frame

	assembly assembly
	reorder  int // by the newest parameter sets

	config   string                    // of audio, to notice a change
	duration func(packet []byte) int64 // in samples
	framing  framing                   // nil unless its frames say the format
	clock    audioClock
}

// NewLive returns a source that delivers to a sink.
func NewLive(to Sink) *Live { return &Live{to: to} }

// Add adds a stream, at any time.
func (l *Live) Add() *Stream {
	s := &Stream{in: l}
	l.streams = append(l.streams, s)
	return s
}

// Remove takes out a stream that has ended or cannot be carried. What is written to it from then on is ignored.
func (l *Live) Remove(s *Stream) {
	l.streams = slices.DeleteFunc(l.streams, func(other *Stream) bool { return other == s })
	l.queue = slices.DeleteFunc(l.queue, func(q queued) bool { return q.stream == s })
}

// Flush stops waiting for streams whose format is unknown.
func (l *Live) Flush() error {
	queue := l.queue
	l.probed, l.queue = true, nil
	newest := make(map[*Stream]*Track)
	for _, q := range queue { // a format may have changed meanwhile: the streams go back to their first
		if _, ok := newest[q.stream]; !ok {
			newest[q.stream], q.stream.track = q.stream.track, q.track
		}
	}
	defer func() {
		for s, t := range newest {
			s.track = t
		}
	}()
	for _, q := range queue {
		q.stream.track = q.track
		if err := l.pass(q.stream, q.Sample); err != nil {
			return err
		}
	}
	return nil
}

// write takes a sample that is new.
func (l *Live) write(from *Stream, s Sample) error {
	if l.attach != nil {
		l.attach(from, &s)
	}
	return l.pass(from, s)
}

// pass queues or delivers a sample, after the list of tracks if that has changed.
func (l *Live) pass(from *Stream, s Sample) error {
	if !slices.Contains(l.streams, from) {
		return nil
	}
	if !from.zero.IsZero() {
		s.Captured, from.zero = from.zero.Add(from.track.Time(s.PTS)), time.Time{}
	}
	t, all, unknown := from.track, make([]*Track, 0, 8), false
	for _, s := range l.streams {
		if s.track != nil && (!s.stalled || s == from) {
			all = append(all, s.track)
		}
		unknown = unknown || s.track == nil && !s.absent
	}
	if !l.probed {
		l.queue = append(l.queue, queued{from, t, s})
		l.queueSize += s.size()
		waited := t.Time(s.DTS) - l.queue[0].track.Time(l.queue[0].DTS)
		if unknown && (waited < probeTime || l.patient) && len(l.queue) < probeSamples && l.queueSize < MaxFrame {
			return nil
		}
		return l.Flush()
	}
	if !slices.Equal(all, l.listed) || t.timelines != l.timelines {
		l.listed = slices.Clone(all)
		for _, t := range all {
			t.timelines = l.timelines
		}
		if err := l.to.Tracks(l.listed); err != nil {
			return err
		}
	}
	l.used = true
	return l.to.Sample(t, s)
}

// drop reports a frame that is left out.
func (l *Live) drop(kind, advice, format string, args ...any) {
	if l.dropped == nil {
		l.dropped = fmt.Errorf("%w: %s; %s", ErrUnusable, fmt.Sprintf(format, args...), advice)
	}
	warn(l.to, kind, advice, format, args...)
}

func (l *Live) tooLarge() {
	l.drop(WarnTooLarge, "lower the bitrate or the size of the pictures", "a frame has more than %d MiB", MaxFrame>>20)
}

// unusable is the error at the end of a source of which nothing was delivered, though there was something.
func (l *Live) unusable(skipped []error) error {
	switch {
	case l.used:
		return nil
	case l.dropped == nil && len(skipped) > 0:
		return nothingToPlay(skipped)
	}
	return l.dropped
}

func (s *Stream) label() string {
	if s.format != nil {
		return cmp.Or(s.name, "video")
	}
	return cmp.Or(s.name, "audio")
}

// damaged reports a frame that cannot be read.
func (s *Stream) damaged(err error) {
	s.in.drop(WarnDamaged, adviceDamaged, "%s: %v", s.label(), err)
}

// admit says whether a decoder can use a sample, and reports it if not.
func (s *Stream) admit(sample Sample) bool {
	switch {
	case s.track == nil:
		s.in.drop(WarnNoKey, "have the encoder send its parameter sets with each key frame", "%s: pictures before the first key frame with valid parameters are left out", s.label())
	case len(sample.Payload) > MaxFrame:
		s.in.tooLarge()
	case !sample.Key && s.NeedsKey():
		s.in.drop(WarnNoKey, adviceKeys, "%s: pictures before the first key frame are left out", s.label())
	default:
		s.started = true
		return true
	}
	return false
}

// Report takes what a sender report says (RFC 3550, section 6.4.1): the time of the sender's clock at a recent time of the stream.
// Streams with reports are brought in sync by them, wherever their times begin.
func (s *Stream) Report(pts int64, sent time.Time) {
	s.zero = sent.Add(-time.Duration(rescale(pts, LiveClock, int64(time.Second))))
}

var errNoCodec = errors.New("media: the codec of the stream is not set")

// SetVideo sets the codec of a video stream. Its parameters come with the frames.
func (s *Stream) SetVideo(codec VideoCodec) {
	if codec != s.codec {
		*s = Stream{in: s.in, name: s.name, codec: codec, format: codec.format()}
	}
}

// WriteVideo takes one frame: the NAL units of H.264 and H.265 without start codes or length prefixes, the OBUs of AV1 without
// size fields, or the frame of VP9. Parameter sets may come with it or in a call of their own before it.
func (s *Stream) WriteVideo(pts, dts int64, units [][]byte) error {
	if s.format == nil {
		return errNoCodec
	}
	sample, ok := s.unpack(units)
	if !ok {
		return nil
	}
	sample.PTS, sample.DTS = pts, dts
	return s.writeVideo(sample)
}

// unpack returns the sample of a frame, without its times, if a decoder can use it.
func (s *Stream) unpack(units [][]byte) (Sample, bool) {
	payload, key, codec, err := s.format.take(units)
	if err == nil && codec != nil {
		err = s.describe(codec)
	}
	if err != nil {
		s.damaged(err)
		return Sample{}, false
	}
	sample := Sample{Key: key, Payload: payload}
	return sample, len(payload) > 0 && s.admit(sample)
}

func (s *Stream) writeVideo(sample Sample) error {
	if step := s.track.Time(sample.DTS - s.dts); s.written && step > 0 {
		s.in.advance(min(step, stallTime/10)) // a pause of all renditions is no stall
	}
	s.written, s.stalled, s.silent, s.dts = true, false, 0, sample.DTS
	return s.in.write(s, sample)
}

// describe gives a video stream another track, unless the one that it has can go on.
func (s *Stream) describe(codec codecs.Codec) error {
	t, err := newTrack(LiveClock, codec)
	if err != nil {
		s.track, s.started = nil, false
		return err
	}
	s.reorder = t.reorder
	if t.setColour(s.colour); s.track == nil || !t.continues(s.track) {
		s.track = t
	}
	return nil
}

// WriteConfig takes the content of an avcC, hvcC, av1C or vpcC, as the codec has it, for the frames of [Stream.WriteFrame]. If it
// is empty, they have the parameters.
func (s *Stream) WriteConfig(config []byte) error {
	switch {
	case s.codec == AV1 && len(config) > av1CFields:
		return s.WriteFrame(0, 0, config[av1CFields:])
	case s.codec == AV1:
		return nil
	case s.codec == VP9:
		s.colour = vp9Colour(config)
		return nil
	}
	var units [][]byte
	if bytes.HasPrefix(config, []byte{0, 0}) { // a record begins with its version, 1; some encoders send annex B instead
		units, s.lengths = appendUnits(nil, config), 0
	} else {
		units, s.lengths = s.codec.parameterSets(config)
	}
	return s.WriteVideo(0, 0, units)
}

// WriteFrame is [Stream.WriteVideo] for a frame as MP4 and RTMP have it.
func (s *Stream) WriteFrame(pts, dts int64, frame []byte) error {
	units, err := s.codec.splitSized(frame, cmp.Or(s.lengths, 4))
	if err != nil {
		s.damaged(err)
		return nil
	}
	return s.WriteVideo(pts, dts, units)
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
