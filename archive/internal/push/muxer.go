package push

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/silence"
)

const (
	// maxStepBack is how far a track's time can go back without counting as a restart of its source, as for [media.Writer].
	maxStepBack = time.Second
	// audioPatience is how long audio may be absent, and how far behind the video, until silence takes its place.
	audioPatience = 3 * time.Second
	// maxSilence is the longest hole in the audio that is filled at once.
	maxSilence = 10 * time.Minute
)

// muxer turns samples into the stream of one connection. That begins at time 0, with a key frame if there is video, and its time
// goes on from one source to the next.
type muxer struct {
	first    choice        // what the server has been told; zero = the stream has not begun
	anchored bool          // zero holds for the current source
	zero     time.Duration // the source's time at the start of the stream
	start    time.Duration // of the current source
	end      time.Duration // of all that was sent
	lanes    [2]lane
	filler   silence.Filler // counts microseconds
	padded   time.Duration  // up to where silence was sent for absent audio
	warn     func(message string)
}

// lane is the video or the audio of a stream.
type lane struct {
	track   *track        // whose configuration was sent last
	flowing bool          // the current source has had a sample sent
	last    time.Duration // the highest decode time that was sent
}

// changeSource says that the next samples have another clock.
func (m *muxer) changeSource() {
	m.anchored, m.lanes[video].flowing, m.lanes[audio].flowing = false, false, false
}

// messages returns what to send for a sample of one of the current tracks; nothing for one from before the start. Servers want
// times that do not decrease, so after a small step back a track's time stands still, and a larger one is an error: it takes a
// new stream.
func (m *muxer) messages(current choice, t *track, s cmaf.Sample) (out []message, err error) {
	if !m.anchored {
		if t != cmp.Or(current[:]...) || !s.Key {
			return nil, nil
		}
		m.anchored, m.start, m.zero = true, m.end, t.time(s.DTS)-m.end
		out = m.begin(current)
	}
	l, dts, pts := &m.lanes[t.kind()], t.time(s.DTS)-m.zero, t.time(s.PTS)-m.zero
	switch joins := !l.flowing || !t.same(l.track); {
	case joins && !s.Key, joins && !t.init.Video && dts < max(l.last, m.start):
		return nil, nil
	case !t.init.Video && m.padded > 0 && dts < m.padded:
		m.warn("audio came too late, and was replaced by silence")
		return nil, nil
	case dts < l.last-maxStepBack:
		return nil, fmt.Errorf("the time of track %q has gone back by %v", t.Name, l.last-dts)
	case joins && t != l.track:
		out = append(out, m.configure(t, dts)...)
	}
	length := t.time(int64(s.Duration))
	if l.flowing = true; !t.init.Video {
		fill, ok := m.filler.Fill(dts.Microseconds())
		if !ok {
			m.warn("a hole in the audio cannot be filled with silence")
		}
		out, m.padded = m.appendSilence(out, fill), 0
		placed := m.filler.Place(cmaf.Sample{DTS: dts.Microseconds(), Duration: uint32(length.Microseconds()), Payload: s.Payload})
		dts = time.Duration(placed.DTS) * time.Microsecond
		pts = dts
	}
	m.end = max(m.end, max(dts, pts)+max(length, time.Millisecond))
	return append(out, l.frame(dts, pts, s)), nil
}

// begin returns what precedes the first sample of the stream.
func (m *muxer) begin(tracks choice) (out []message) {
	if m.first != (choice{}) {
		return nil
	}
	m.first, out = tracks, []message{tracks.metadata()}
	m.filler.Begin(0)
	for _, t := range tracks {
		if t != nil {
			out = append(out, m.configure(t, 0)...)
		}
	}
	return out
}

// configure makes a track that of its lane. Video always gets a sequence header, since parameter sets in the frames of the track
// before can have replaced those of the last one.
func (m *muxer) configure(t *track, at time.Duration) []message {
	l := &m.lanes[t.kind()]
	before := l.track
	if l.track = t; t.init.Video {
		l.last = max(l.last, at)
	} else if m.filler.Use(t.init, uint32(time.Second/time.Microsecond), maxSilence); before != nil && bytes.Equal(before.codec.config, t.codec.config) {
		return nil
	}
	header := t.tag(sequenceStart, true, 0, t.codec.config)
	header.time = uint32(milliseconds(l.last))
	return []message{header}
}

// pad returns silence for audio that is absent while the video goes on. Servers hold video back until they have its audio.
func (m *muxer) pad() []message {
	fill, _ := m.filler.Fill((m.lanes[video].last - audioPatience).Microseconds()) // the next audio warns of a hole that stays
	out := m.appendSilence(nil, fill)
	if len(out) > 0 {
		m.padded = m.lanes[audio].last + time.Millisecond
	}
	return out
}

func (m *muxer) appendSilence(out []message, fill iter.Seq[cmaf.Sample]) []message {
	for s := range fill {
		at := time.Duration(s.DTS) * time.Microsecond
		out = append(out, m.lanes[audio].frame(at, at, s))
	}
	return out
}

func (l *lane) frame(dts, pts time.Duration, s cmaf.Sample) message {
	l.last = max(l.last, dts)
	m := l.track.tag(codedFrames, s.Key, int32(milliseconds(pts)-milliseconds(dts)), s.Payload)
	m.time = uint32(milliseconds(l.last))
	return m
}

func milliseconds(d time.Duration) int64 { return d.Round(time.Millisecond).Milliseconds() }
