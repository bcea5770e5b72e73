package media

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// tsAudio is the state of a stream of sound.
type tsAudio struct {
	synced bool   // its data begins with a frame
	header []byte // what the frames say of the format that is set
	layout []byte // the last program_config_element of AAC

	batch   [][]byte // frames that follow each other
	stamp   tsMark   // of the first
	stamped bool     // there has been a timestamp
	end     int64    // of the last frame
}

// audioHeader is how many bytes tell whether a frame begins.
const audioHeader = 7

// frameSize returns the sizes of the frame that b begins with and of its header; 0 = none begins there. A size beyond b may be
// too small.
func (c tsCodec) frameSize(b []byte) (size, header int) {
	switch c {
	case tsAAC: // ADTS (ISO/IEC 14496-3, section 1.A.2)
		size, header = int(b[3]&3)<<11|int(b[4])<<3|int(b[5])>>5, 9-2*int(b[1]&1) // with or without a CRC
		if b[0] != 0xFF || b[1]&0xF6 != 0xF0 || size <= header || b[2]>>2&0xF > 12 {
			return 0, 0
		}
		return size, header
	case tsOpus: // the control header of ETSI's draft on Opus in MPEG-TS, section 6.2
		f := cmaf.Fields{Rest: b}
		flags := f.Uint(2)
		if flags&0xFFE0 != 0x7FE0 {
			return 0, 0
		}
		for n := 0xFF; n == 0xFF && size < 1<<16; size += n {
			n = int(f.Uint(1))
		}
		f.Take(2 * int(flags>>4&1+flags>>3&1)) // trims
		if flags&4 != 0 {
			f.Take(int(f.Uint(1)))
		}
		if header = len(b) - len(f.Rest); f.Short {
			header++
		}
		return header + size, header
	case tsDolby:
		return parseDolbyFrame(b).size, 0
	}
	return parseMPEGFrame(b).size, 0
}

// frameFormat returns the format that a frame of MPEG audio or AC-3 has. Audio that browsers cannot play is not worth carrying
// without its video: the advice of the error converts both.
func (s *tsStream) frameFormat(frame []byte) (audioFormat, error) {
	parse := mpegFraming
	if s.codec == tsDolby {
		parse = dolbyFraming
	}
	a, err := parse(frame).format()
	if err == nil && transcoded.Required(a.codec) && s.r.lacksVideo() {
		err = fmt.Errorf("unsupported codec %s", transcoded.CodecName(a.codec))
	}
	return a, err
}

// lacksVideo reports whether the program has video, and none of it is carried.
func (r *tsReader) lacksVideo() bool {
	return !slices.ContainsFunc(r.streams, (*tsStream).isVideo) && slices.ContainsFunc(r.entries, func(e tsEntry) bool { return e.video })
}

// packets delivers the frames of sound that are complete.
func (s *tsStream) packets() error {
	a, at, junk := &s.audio, 0, false
	least := audioHeader
	if s.codec == tsOpus {
		least = 3
	}
	for len(s.data)-at >= least {
		b := s.data[at:]
		size, header := s.codec.frameSize(b)
		if size > len(b) {
			break
		}
		if size > 0 && !a.synced && len(b)-size >= least { // one header may be chance
			if next, _ := s.codec.frameSize(b[size:]); next == 0 && b[size] != 0 && b[size] != 0xFF {
				size = 0
			}
		}
		if size == 0 {
			at, a.synced, junk = at+1, false, junk || b[0] != 0 && b[0] != 0xFF
			continue
		}
		a.synced = true
		if carried, err := s.packet(s.stampAt(at), b[:header], b[header:size:size]); err != nil || !carried {
			return err
		}
		at += size
	}
	if junk {
		s.out.damaged(errors.New("bytes that are no frame of sound are left out"))
	}
	if len(bytes.Trim(s.data[at:], "\x00")) == 0 {
		at = len(s.data)
	}
	s.consume(at)
	return s.writeBatch()
}

// packet takes a frame, and says whether the stream is still carried.
func (s *tsStream) packet(m tsMark, header, frame []byte) (carried bool, err error) {
	a := &s.audio
	var config []byte
	var set func() error
	switch s.codec {
	case tsAAC:
		object, rate, channels := header[2]>>6+1, header[2]>>2&0xF, header[2]&1<<2|header[3]>>6
		if header[6]&3 != 0 {
			s.r.live.drop(WarnDamaged, Advice(ErrCodec), "%s: ADTS frames with several blocks are left out", s.out.name)
			return true, s.writeBatch()
		}
		config = []byte{object<<3 | rate>>1, rate<<7 | channels<<3}
		if channels == 0 { // a frame lists them; ffmpeg does it only in its first
			if layout, rest := cutProgramConfig(frame); layout != nil {
				a.layout, frame = layout, rest
			}
			if a.layout == nil {
				s.out.absent = true
				s.r.live.drop(WarnTrack, `encode a usual layout, in ffmpeg with "-ac 2" or "-af aformat=channel_layouts=5.1"`, "%s: AAC that has not said which channels it has is left out", s.out.name)
				return true, nil
			}
			config = append(config, a.layout...)
		}
		set = func() error { return s.out.SetAAC(config) }
	case tsOpus:
		config, set = []byte{byte(s.channels)}, func() error { return s.out.SetOpus(s.channels) }
	default:
		format, err := s.frameFormat(frame)
		if errors.Is(err, errSubstream) {
			skip(s.r.to, fmt.Errorf("%s: %w", s.out.name, err))
			return true, nil
		}
		config = append([]byte{byte(format.rate >> 8), byte(format.channels)}, format.codec...)
		set = func() error { return s.out.setAudio(format, err) }
	}
	changed := !slices.Equal(config, a.header)
	if changed || m.stamped || len(a.batch) == maxUnits {
		if err := s.writeBatch(); err != nil {
			return false, err
		}
		a.stamp = m
	}
	if changed {
		if err := set(); err != nil && a.header == nil {
			return false, s.r.refuse(s, err)
		} else if err != nil {
			s.out.damaged(err)
			return true, nil
		}
		a.header = config
	}
	a.batch = append(a.batch, frame)
	return true, nil
}

func (s *tsStream) writeBatch() (err error) {
	a := &s.audio
	batch, m := a.batch, a.stamp
	if len(batch) == 0 {
		return nil
	}
	a.batch, a.stamp = nil, tsMark{}
	switch a.stamped = a.stamped || m.stamped; {
	case m.stamped:
		err = s.out.WriteAudio(m.pts, batch...)
	case !a.stamped:
		s.r.live.drop(WarnTimestamp, adviceClock, "%s: sound before the first timestamp is left out", s.out.name)
	case !s.out.clock.begun: // in another format
		err = s.out.WriteAudio(a.end, batch...)
	default:
		err = s.out.continueAudio(batch)
	}
	a.end = rescale(s.out.clock.next, int64(s.out.track.Timescale), LiveClock)
	return err
}
