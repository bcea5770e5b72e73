package ingest

import (
	"errors"
	"slices"

	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph264"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtph265"
	"github.com/bluenviron/gortsplib/v5/pkg/format/rtpmpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/media"
)

var (
	warnPacket = media.Warning{Kind: media.WarnDamaged, Reason: "a packet of the camera cannot be read", Advice: "update its firmware, or choose another codec"}
	warnOrder  = media.Warning{Kind: media.WarnTimestamp, Reason: "pictures are dropped whose order of decoding is unclear", Advice: "switch off B-frames"}
)

// cameraTrack makes frames of the RTP packets of one track.
type cameraTrack interface {
	begin(out *media.Stream, to media.Sink) error
	// take is given the time in units of [media.LiveClock]. lost: there is a gap before the packet.
	take(pts int64, p *rtp.Packet, lost bool) error
}

// chooseFormat returns the first format that can be carried; nil = none.
func chooseFormat(all []format.Format) (format.Format, cameraTrack) {
	for _, f := range all {
		switch f := f.(type) {
		case *format.H264:
			if d, err := f.CreateDecoder(); err == nil {
				return f, &cameraVideo{codec: media.H264, decode: d.Decode, params: [][]byte{f.SPS, f.PPS}, isKey: h264.IsRandomAccess}
			}
		case *format.H265:
			if d, err := f.CreateDecoder(); err == nil {
				return f, &cameraVideo{codec: media.H265, decode: d.Decode, params: [][]byte{f.VPS, f.SPS, f.PPS}, isKey: h265.IsRandomAccess}
			}
		case *format.MPEG4Audio:
			d, err := f.CreateDecoder()
			if err != nil {
				continue
			}
			if config, err := f.Config.Marshal(); err == nil {
				return f, usable(&cameraAudio{decode: d.Decode, set: func(s *media.Stream) error { return s.SetAAC(config) }})
			}
		case *format.Opus:
			whole := func(p *rtp.Packet) ([][]byte, error) { return [][]byte{p.Payload}, nil } // RFC 7587, section 4.2
			return f, usable(&cameraAudio{decode: whole, set: func(s *media.Stream) error { return s.SetOpus(f.ChannelCount) }})
		}
	}
	return nil, nil
}

// usable returns nil for audio whose parameters cannot be carried.
func usable(a *cameraAudio) cameraTrack {
	if a.set(media.NewLive(nil).Add()) != nil {
		return nil
	}
	return a
}

type cameraAudio struct {
	decode func(*rtp.Packet) ([][]byte, error)
	set    func(*media.Stream) error
	out    *media.Stream
	to     media.Sink
}

func (a *cameraAudio) begin(out *media.Stream, to media.Sink) error {
	a.out, a.to = out, to
	return a.set(out)
}

func (a *cameraAudio) take(pts int64, p *rtp.Packet, _ bool) error {
	packets, err := a.decode(p)
	if err == nil {
		return a.out.WriteAudio(pts, packets...)
	}
	if !errors.Is(err, rtpmpeg4audio.ErrMorePacketsNeeded) {
		warn(a.to, warnPacket)
	}
	return nil
}

// cameraVideo is H.264 (RFC 6184) or H.265 (RFC 7798).
type cameraVideo struct {
	codec  media.VideoCodec
	decode func(*rtp.Packet) ([][]byte, error)
	isKey  func(units [][]byte) bool
	params [][]byte // the newest parameter sets, in the order of their types; empty = unknown
	out    *media.Stream
	to     media.Sink

	pending  bool  // packets of a picture are in the decoder
	stamp    int64 // their time
	decoding bool  // a key frame has come, and nothing was lost since

	extractor interface {
		Extract(units [][]byte, pts int64) (int64, error)
	}
	begun, reordered bool // reordered: the stream has B-frames
	pts, dts         int64
}

func (v *cameraVideo) begin(out *media.Stream, to media.Sink) error {
	v.out, v.to = out, to
	out.SetVideo(v.codec)
	return nil
}

func (v *cameraVideo) take(pts int64, p *rtp.Packet, lost bool) error {
	v.decoding = v.decoding && !lost
	units, err := v.decode(p)
	more := errors.Is(err, rtph264.ErrMorePacketsNeeded) || errors.Is(err, rtph265.ErrMorePacketsNeeded)
	// Without a marker bit, the decoder returns a picture when the next one has begun.
	stamp := pts
	if err == nil && v.pending {
		stamp = v.stamp
	}
	switch {
	case more && !v.pending:
		v.pending, v.stamp = true, pts
	case more:
	case err != nil:
		v.pending, v.decoding = false, false
		warn(v.to, warnPacket)
	default:
		v.pending, v.stamp = stamp != pts, pts
		return v.picture(stamp, units)
	}
	return nil
}

// picture hands on an access unit, with the parameter sets before each key frame: some cameras have them in their description only.
func (v *cameraVideo) picture(pts int64, units [][]byte) error {
	units = slices.DeleteFunc(units, v.keepParameters)
	if !slices.ContainsFunc(units, v.isSlice) {
		return nil
	}
	if v.isKey(units) {
		units = append(slices.DeleteFunc(slices.Clone(v.params), func(u []byte) bool { return len(u) == 0 }), units...)
		if !v.decoding || v.extractor == nil {
			v.decoding = true
			v.restart()
		}
	}
	if !v.decoding {
		return nil
	}
	dts, ok := v.decodingTime(pts, units)
	if !ok {
		v.decoding = false
		warn(v.to, warnOrder)
		return nil
	}
	return v.out.WriteVideo(pts, dts, units)
}

// keepParameters reports whether a unit is a parameter set or empty, and keeps the first.
func (v *cameraVideo) keepParameters(unit []byte) bool {
	if len(unit) == 0 {
		return true
	}
	i := int(unit[0]&0x1F) - int(h264.NALUTypeSPS)
	if v.codec == media.H265 {
		i = int(unit[0]>>1&0x3F) - int(h265.NALUType_VPS_NUT)
	}
	if i < 0 || i >= len(v.params) {
		return false
	}
	v.params[i] = slices.Clone(unit)
	return true
}

func (v *cameraVideo) isSlice(unit []byte) bool {
	if v.codec == media.H265 {
		return h265.NALUType(unit[0]>>1&0x3F) < h265.NALUType_VPS_NUT
	}
	return h264.NALUType(unit[0]&0x1F) <= h264.NALUTypeIDR
}

func (v *cameraVideo) restart() {
	if v.codec == media.H265 {
		x := new(h265.DTSExtractor)
		x.Initialize()
		v.extractor = x
		return
	}
	x := new(h264.DTSExtractor)
	x.Initialize()
	v.extractor = x
}

// decodingTime finds what RTP does not carry. Where the slice headers do not tell, a stream without B-frames needs no more than
// its times of presentation.
func (v *cameraVideo) decodingTime(pts int64, units [][]byte) (dts int64, ok bool) {
	v.reordered = v.reordered || v.begun && pts < v.pts
	dts = pts
	if v.extractor != nil {
		var err error
		if dts, err = v.extractor.Extract(units, pts); err != nil {
			dts, v.extractor = pts, nil
		}
	}
	if v.extractor == nil && v.reordered {
		v.reordered, v.pts = false, pts // it may have been a step of the camera's clock
		return 0, false
	}
	dts = min(dts, pts) // the extractor overshoots while it learns how far pictures are reordered
	if v.begun && dts <= v.dts && v.dts < pts {
		dts = v.dts + 1
	}
	v.begun, v.pts, v.dts = true, pts, dts
	return dts, true
}
