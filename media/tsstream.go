package media

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// tsStream is an elementary stream as it is read. ISO/IEC 13818-1 ties neither frames nor timestamps to PES packets, so their
// payloads are joined, and cut again where the codec begins a frame.
type tsStream struct {
	tsEntry
	r   *tsReader
	out *Stream

	continuity
	padded    bool  // the last packet was filled up, as the last of a PES packet is
	delivered int64 // the DTS of the last sample; 0 = none yet

	open   bool   // a PES packet is being read
	header []byte // of that, while it is incomplete
	left   int    // of its stated length; negative = it has none, or a wrong one

	data  []byte   // from the start of a frame, if there has been one
	marks []tsMark // of the PES packets in data
	pts   int64    // the newest timestamp
	quiet int64    // how far other streams have advanced since its last packet

	video tsVideo
	audio tsAudio
}

// tsMark is the start of a PES packet. Its timestamps belong to the first frame that begins in it (section 2.4.3.7).
type tsMark struct {
	offset   int // in data; negative = before
	stamped  bool
	pts, dts int64
}

// maxMarks bounds the PES packets of a frame.
const maxMarks = 1 << 16

func newTSStream(r *tsReader, e tsEntry) *tsStream {
	s := &tsStream{tsEntry: e, r: r, out: r.live.Add()}
	s.out.name = fmt.Sprintf("PID %d", e.pid)
	s.out.SetLanguage(e.language)
	switch e.codec {
	case tsH264:
		s.out.SetVideo(H264)
	case tsH265:
		s.out.SetVideo(H265)
	}
	return s
}

func (s *tsStream) isVideo() bool { return s.codec == tsH264 || s.codec == tsH265 }

// payload takes that of a packet. lost says that its continuity counter has jumped.
func (s *tsStream) payload(start, lost bool, b []byte) error {
	s.quiet = 0
	if lost {
		if whole := s.left == 0 || s.left < 0 && s.padded && start; whole || !s.isVideo() { // as where files were joined
			if err := s.frames(true); err != nil {
				return err
			}
		}
		s.out.damaged(errors.New("packets are missing"))
		s.discard()
	}
	if start {
		if err := s.frames(false); err != nil { // audio in a packet without a length
			return err
		}
		s.open, s.header, s.left = true, make([]byte, 0, tsPacket), -1
	}
	if s.open && s.header != nil {
		var err error
		if b, err = s.readHeader(b); err != nil {
			return err
		}
	}
	if !s.open || s.header != nil {
		return nil
	}
	if s.left >= 0 && len(b) > s.left && len(bytes.Trim(b[s.left:], "\xFF")) == 0 { // stuffing; otherwise the length has overflowed
		b = b[:s.left]
	}
	s.left = max(s.left-len(b), -1)
	s.data = append(s.data, b...)
	if s.r.buffered += len(b); s.r.buffered > MaxFrame || len(s.marks) > maxMarks {
		s.r.live.tooLarge()
		slices.MaxFunc(s.r.streams, func(x, y *tsStream) int { return len(x.data) + len(x.marks) - len(y.data) - len(y.marks) }).discard()
	}
	if s.isVideo() || s.left == 0 {
		return s.frames(false)
	}
	return nil
}

// readHeader collects the header of a PES packet (section 2.4.3.6), and returns what follows it.
func (s *tsStream) readHeader(b []byte) (rest []byte, err error) {
	const fixed, padding, privateStream2 = 9, 0xBE, 0xBF
	s.header = append(s.header, b...)
	h := s.header
	switch {
	case len(h) < fixed:
		return nil, nil
	case !bytes.HasPrefix(h, startCode):
		s.out.damaged(errors.New("a PES packet has no valid header"))
		s.discard()
		return nil, nil
	case h[3] == padding || h[3] == privateStream2:
		s.open = false
		return nil, nil
	case len(h) < fixed+int(h[8]):
		return nil, nil
	}
	f := cmaf.Fields{Rest: h[fixed:][:h[8]]}
	timestamp := func() int64 { return s.r.clock.unwrap(pesTimestamp(&f)) }
	m := tsMark{offset: len(s.data), stamped: h[7]&0x80 != 0 && len(f.Rest) >= 5}
	if m.stamped {
		m.pts = timestamp()
		if m.dts = m.pts; h[7]&0x40 != 0 && len(f.Rest) >= 5 {
			m.dts = timestamp()
		}
		err = s.advance(m.dts)
	}
	s.header, s.marks = nil, append(s.marks, m)
	s.left = max(int(h[4])<<8+int(h[5])-3-int(h[8]), -1)
	return h[fixed+int(h[8]):], err
}

// pesTimestamp reads a PTS or DTS: three parts, each followed by a marker bit.
func pesTimestamp(f *cmaf.Fields) int64 {
	v := f.Uint(5)
	return int64(v>>33&7<<30 | v>>17&0x7FFF<<15 | v>>1&0x7FFF)
}

// advance takes a timestamp, and ends the last picture of streams that have been quiet for a second: no data waits longer for
// its decoder (section 2.4.2.7), and the next slide may be minutes away.
func (s *tsStream) advance(to int64) error {
	step := min(max(to-s.pts, 0), LiveClock/3) // no single timestamp decides
	s.pts = to
	for _, other := range s.r.streams {
		if other == s || !other.isVideo() || s.isVideo() || other.left > 0 {
			continue
		}
		if other.quiet += step; other.quiet > LiveClock && other.video.hasSlice && (other.padded || other.left == 0) {
			if err := other.frames(true); err != nil {
				return err
			}
		}
	}
	return nil
}

// frames delivers the frames that are complete. all says that the last one is, too.
func (s *tsStream) frames(all bool) error {
	if s.isVideo() {
		return s.pictures(all)
	}
	return s.packets()
}

// finish delivers what is left at the end of the stream.
func (s *tsStream) finish() error {
	if s.isVideo() && s.open && s.left > 0 {
		s.out.damaged(errors.New("the last frame is cut off"))
		return nil
	}
	err := s.frames(true)
	if len(s.data) > 0 {
		s.out.damaged(errors.New("the last frame is cut off"))
	}
	return err
}

// stampAt returns the timestamps for a frame that begins at an offset, and uses them up.
func (s *tsStream) stampAt(offset int) (m tsMark) {
	i, _ := slices.BinarySearchFunc(s.marks, offset+1, func(m tsMark, offset int) int { return m.offset - offset })
	if i > 0 {
		m = s.marks[i-1]
		s.marks[i-1].stamped = false
	}
	return m
}

// consume removes the start of data. Frames that were delivered keep their bytes.
func (s *tsStream) consume(n int) {
	if n == 0 {
		return
	}
	s.data = s.data[n:]
	s.r.buffered -= n
	for len(s.marks) > 1 && s.marks[1].offset <= n {
		s.marks = s.marks[1:]
	}
	for i := range s.marks {
		s.marks[i].offset -= n
	}
}

// discard forgets what is incomplete, and waits for the next PES packet.
func (s *tsStream) discard() {
	s.r.buffered -= len(s.data)
	s.data, s.marks, s.open, s.left = nil, nil, false, -1
	s.video.scan, s.audio.synced = scan{}, false
}
