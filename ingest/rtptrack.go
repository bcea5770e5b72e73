package ingest

import (
	"errors"
	"slices"
	"time"

	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtpac3"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph264"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph265"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtpmpeg1audio"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtpmpeg4audio"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/media"
)

var (
	warnPacket = media.Warning{Kind: media.WarnDamaged, Reason: "an RTP packet cannot be read", Advice: "update the sender's firmware, or choose another codec"}

	errFrameSize = errors.New("a video frame is too large")
	// errsIncomplete are how the library's decoders say that a frame goes on in the next packet.
	errsIncomplete = []error{
		rtph264.ErrMorePacketsNeeded, rtph265.ErrMorePacketsNeeded, rtpmpeg4audio.ErrMorePacketsNeeded,
		rtpac3.ErrMorePacketsNeeded, rtpmpeg1audio.ErrMorePacketsNeeded,
	}
)

// rtpTrack unpacks one RTP stream of a camera or a call. What is a frame, and when it is played, is for package media to say.
type rtpTrack struct {
	rate   int64 // of its timestamps
	video  bool
	decode func(*rtp.Packet) ([][]byte, error)
	set    func(*media.Stream) error // gives a stream its format

	out *media.Stream
	to  media.Sink

	numbers sequence
	partial int // bytes in the decoder

	begun  bool
	stamp  uint32             // of the last packet
	ticks  int64              // the same on the session's clock, without wrapping around
	report *rtcp.SenderReport // since that packet
}

// newRTPTrack returns nil for a format that cannot be carried.
func newRTPTrack(f format.Format) *rtpTrack {
	t := &rtpTrack{rate: int64(f.ClockRate())}
	video := func(codec media.VideoCodec, decode func(*rtp.Packet) ([][]byte, error)) {
		t.video, t.set = true, func(s *media.Stream) error {
			s.SetVideo(codec)
			return nil
		}
		t.decode = func(p *rtp.Packet) ([][]byte, error) {
			marked := *p
			marked.Marker = true // so the library returns each NAL unit when it is whole
			return decode(&marked)
		}
	}
	framed := func(set func(*media.Stream), decode func(*rtp.Packet) ([][]byte, error)) {
		t.decode, t.set = decode, func(s *media.Stream) error {
			set(s)
			return nil
		}
	}
	switch f := f.(type) {
	case *format.H264: // RFC 6184
		if d, err := f.CreateDecoder(); err == nil {
			video(media.H264, d.Decode)
		}
	case *format.H265: // RFC 7798
		if d, err := f.CreateDecoder(); err == nil {
			video(media.H265, d.Decode)
		}
	case *format.MPEG4Audio: // RFC 3640
		d, err := f.CreateDecoder()
		if config, invalid := f.Config.Marshal(); err == nil && invalid == nil {
			t.decode, t.set = d.Decode, func(s *media.Stream) error { return s.SetAAC(config) }
		}
	case *format.Opus: // RFC 7587, section 4.2
		t.decode = func(p *rtp.Packet) ([][]byte, error) { return [][]byte{p.Payload}, nil }
		t.set = func(s *media.Stream) error { return s.SetOpus(f.ChannelCount) }
	case *format.G711: // RFC 3551, section 4.5.14
		t.decode = func(p *rtp.Packet) ([][]byte, error) { return [][]byte{p.Payload}, nil }
		t.set = func(s *media.Stream) error { return s.SetG711(f.MULaw, f.SampleRate, f.ChannelCount) }
	case *format.AC3: // RFC 4184
		if d, err := f.CreateDecoder(); err == nil {
			framed((*media.Stream).SetAC3, d.Decode)
		}
	case *format.MPEG1Audio: // RFC 2250, section 3.5
		if d, err := f.CreateDecoder(); err == nil {
			framed((*media.Stream).SetMP3, d.Decode)
		}
	}
	if t.set == nil || t.rate <= 0 || t.set(media.NewLive(nil).Add()) != nil {
		return nil
	}
	return t
}

// begin connects the track to a stream of a sink.
func (t *rtpTrack) begin(out *media.Stream, to media.Sink) error {
	t.out, t.to = out, to
	return t.set(out)
}

// pts converts a timestamp near that of the last packet.
func (t *rtpTrack) pts(stamp uint32) int64 {
	ticks := t.ticks + int64(int32(stamp-t.stamp))
	return ticks/t.rate*media.LiveClock + ticks%t.rate*media.LiveClock/t.rate
}

// take unpacks the next packet, which has arrived so long after the start of the session. Timestamps begin anywhere, so the first
// counts as the time of its arrival. lost: there is a gap before it, even if its number does not tell.
func (t *rtpTrack) take(arrived time.Duration, p *rtp.Packet, lost bool) error {
	missing := t.numbers.missing(p.SequenceNumber)
	if lose(t.to, missing); t.video && (lost || missing > 0) {
		t.out.Lost()
	}
	if len(p.Payload) == 0 { // sent to measure the network
		return nil
	}
	if !t.begun {
		t.begun, t.stamp, t.ticks = true, p.Timestamp, int64(arrived.Seconds()*float64(t.rate))
	}
	t.stamp, t.ticks = p.Timestamp, t.ticks+int64(int32(p.Timestamp-t.stamp))
	if r := t.report; r != nil && r.NTPTime != 0 { // 0 = the sender has no clock (RFC 3550, section 6.4.1)
		t.out.Report(t.pts(r.RTPTime), time.Unix(int64(r.NTPTime>>32), int64(r.NTPTime&0xFFFFFFFF*1e9>>32)))
		t.report = nil
	}
	units, err := t.decode(p)
	if slices.ContainsFunc(errsIncomplete, func(incomplete error) bool { return errors.Is(err, incomplete) }) {
		if t.partial += p.MarshalSize(); t.partial > media.MaxFrame { // the library does not count headers and padding
			return errFrameSize
		}
		return nil
	}
	switch t.partial = 0; {
	case err != nil:
		if warn(t.to, warnPacket); t.video {
			t.out.Lost()
		}
		return nil
	case t.video:
		return t.out.WriteUnits(t.pts(t.stamp), units, p.Marker)
	}
	return t.out.WriteAudio(t.pts(t.stamp), units...)
}
