// Package testsend has senders that ffmpeg cannot stand in for: an RTSP camera and a WHIP encoder, on loopback. The test decides
// when each frame leaves, and with which timestamp.
package testsend

import (
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

// Track sends one RTP stream. One goroutine uses it.
type Track struct {
	packer testpack.RTP
	ssrc   uint32
	rtp    func(*rtp.Packet) error // nil = nobody has asked for the track
	rtcp   func(rtcp.Packet) error
}

// Write sends frames at once.
func (t *Track) Write(frames ...testpack.Frame) error {
	for _, f := range frames {
		packets, err := t.packer.Pack(f)
		if err != nil || t.rtp == nil {
			return err
		}
		for _, p := range packets {
			p.SSRC = t.ssrc
			if err := t.rtp(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// Report sends a sender report, which says when the frame with a PTS was captured.
func (t *Track) Report(pts int64, captured time.Time) error {
	const unixEpoch = 2_208_988_800 // in the seconds of NTP
	if t.rtcp == nil {
		return nil
	}
	ntp := uint64(captured.Unix()+unixEpoch)<<32 | uint64(captured.Nanosecond())<<32/1e9
	return t.rtcp(&rtcp.SenderReport{SSRC: t.ssrc, NTPTime: ntp, RTPTime: t.packer.Timestamp(pts)})
}
