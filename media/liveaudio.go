package media

import (
	"bytes"
	"errors"
	"math"
	"time"
)

// SetAAC sets the format of an audio stream by its AudioSpecificConfig.
func (s *Stream) SetAAC(config []byte) error {
	s.framing = nil
	return s.setAudio(aacFormat(config))
}

// SetOpus sets the format of an audio stream. More than two channels are taken to be in the order and the streams of libopus.
func (s *Stream) SetOpus(channels int) error {
	s.framing = nil
	return s.setAudio(usualOpus(channels))
}

// SetOpusHead sets the format of an audio stream by its identification header (RFC 7845, section 5.1).
func (s *Stream) SetOpusHead(head []byte) error {
	s.framing = nil
	head, ok := bytes.CutPrefix(head, []byte(opusMagic))
	if !ok || len(head) < opusFields {
		return errors.New("invalid OpusHead")
	}
	return s.setAudio(opusFormat(swapOpus(head, 0)))
}

// SetMP3 sets the codec of an audio stream. Each packet is one or more whole frames, whose headers say the format.
// They can also be MP2.
func (s *Stream) SetMP3() { s.framing = mpegFraming }

// SetAC3 is [Stream.SetMP3] for AC-3 and E-AC-3.
func (s *Stream) SetAC3() { s.framing = dolbyFraming }

// SetG711 sets the format of an audio stream to A-law or mu-law, in mono or stereo.
func (s *Stream) SetG711(muLaw bool, sampleRate, channels int) error {
	s.framing = nil
	if muLaw {
		return s.setAudio(g711Format("ulaw", sampleRate, channels))
	}
	return s.setAudio(g711Format("alaw", sampleRate, channels))
}

func (s *Stream) setAudio(a audioFormat, err error) error {
	if err != nil {
		return err
	}
	config := a.codec + string(append([]byte{byte(a.rate >> 8), byte(a.rate), byte(a.channels)}, a.config...))
	if config == s.config {
		return nil
	}
	t, err := a.track(uint32(a.rate))
	if err == nil {
		t.setLanguage(s.language)
		*s = Stream{in: s.in, name: s.name, language: s.language, framing: s.framing, track: t, config: config, duration: a.samples}
	}
	return err
}

// WriteAudio takes packets that follow each other from pts on. It keeps them.
func (s *Stream) WriteAudio(pts int64, packets ...[]byte) error {
	if s.framing != nil {
		if packets = s.splitFrames(packets); len(packets) == 0 {
			return nil
		}
	}
	if s.duration == nil {
		return errNoCodec
	}
	at := rescale(pts, LiveClock, int64(s.track.Timescale))
	s.clock.stamp(s.track, at)
	if !s.zero.IsZero() { // a report is about the timestamps, and samples get the count
		s.zero = s.zero.Add(s.track.Time(at - s.clock.next))
	}
	return s.continueAudio(packets)
}

// continueAudio takes packets that follow the last one.
func (s *Stream) continueAudio(packets [][]byte) error {
	for i, p := range packets {
		if len(p) == 0 {
			continue
		}
		n := s.duration(p)
		if n == 0 {
			s.damaged(errors.New("a packet without sound"))
			continue
		}
		at, delay := s.clock.next, s.track.Time(n*int64(len(packets)-1-i))
		s.clock.next += n
		if err := s.in.write(s, Sample{DTS: at, PTS: at, Duration: uint32(n), Key: true, Payload: p, Delay: delay}); err != nil {
			return err
		}
	}
	return nil
}

// splitFrames returns the frames in packets, and sets the format by them. Another bitrate is no other format.
func (s *Stream) splitFrames(packets [][]byte) (frames [][]byte) {
	for _, p := range packets {
		for len(p) > 0 {
			header := s.framing(p)
			size := header.length()
			if size == 0 || size > len(p) {
				s.damaged(errors.New("a packet is not whole frames of audio"))
				break
			}
			a, err := header.format()
			if t := s.track; err != nil || t == nil || t.Codec != a.codec || t.SampleRate != a.rate || t.Channels != a.channels {
				err = s.setAudio(a, err)
			}
			if err == nil {
				frames = append(frames, p[:size])
			} else {
				s.absent = true
				skip(s.in.to, err)
			}
			p = p[size:]
		}
	}
	return frames
}

const (
	// audioSlack is how far timestamps may be from the count of samples without any consequence.
	audioSlack = 50 * time.Millisecond
	// audioWindow is for how long all timestamps have to be early until the count follows them. That costs sound.
	audioWindow = 2 * time.Second
)

// audioClock counts the samples of sound, and follows its timestamps only where they show a gap or a jump. They are rounded, and
// some sources stamp a packet when they read the buffer that it is in.
type audioClock struct {
	begun bool
	next  int64 // when the last packet ends

	gap    int64 // by how much the timestamp before was late; 0 = it was not
	leap   int64 // by how much the count has followed the timestamp before at once
	jitter int64 // the most by which one was early, lately

	since            int64 // the start of the window
	earliest, latest int64 // the timestamps in it, relative to the count
}

// stamp takes the timestamp of the next packet.
func (c *audioClock) stamp(t *Track, at int64) {
	off, slack, far := at-c.next, t.Units(audioSlack), t.Units(strayStep)
	gap, leap := c.gap, c.leap
	c.gap, c.leap = 0, 0
	switch {
	case !c.begun, off < -t.Units(backward), leap != 0 && max(off+leap, -off-leap) <= slack: // or back after a stray one
		c.begun = true
		c.move(off)
	case off > far+c.jitter:
		c.move(off)
		c.leap = off
	case off > slack+c.jitter && gap > 0:
		c.move(min(off, gap))
	case off > slack+c.jitter:
		c.gap = off
	default:
		c.earliest, c.latest, c.jitter = min(c.earliest, off), max(c.latest, off), max(c.jitter, -off)
		if c.next-c.since < t.Units(audioWindow) {
			return
		}
		c.jitter = c.latest - c.earliest
		c.move(min(c.latest+slack, 0) + max(c.earliest-slack, 0)) // no further than to where they are within the slack
	}
}

// move changes the count, and begins a window.
func (c *audioClock) move(by int64) {
	c.next += by
	c.since, c.earliest, c.latest = c.next, math.MaxInt64, math.MinInt64
}
