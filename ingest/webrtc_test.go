package ingest

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/pion/ice/v4"
	"github.com/pion/interceptor"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// likeOBS makes a call with H.264 from a sender that has no RTX, and does nothing by itself. ready is called before the answer.
func likeOBS(t *testing.T, ready func(*call)) (*webrtc.TrackLocalStaticRTP, *webrtc.RTPSender) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetIPFilter(net.IP.IsLoopback)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	var engine webrtc.MediaEngine
	codec := webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeH264, ClockRate: 90_000, SDPFmtpLine: "packetization-mode=1;profile-level-id=42e01f", RTCPFeedback: []webrtc.RTCPFeedback{{Type: "nack"}}}
	must(engine.RegisterCodec(webrtc.RTPCodecParameters{PayloadType: 96, RTPCodecCapability: codec}, webrtc.RTPCodecTypeVideo))
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings), webrtc.WithMediaEngine(&engine), webrtc.WithInterceptorRegistry(new(interceptor.Registry))).NewPeerConnection(webrtc.Configuration{})
	must(err)
	t.Cleanup(func() { _ = pc.Close() })
	track, err := webrtc.NewTrackLocalStaticRTP(codec, "video", "obs")
	must(err)
	sender, err := pc.AddTrack(track)
	must(err)
	desc, err := pc.CreateOffer(nil)
	must(err)
	must(pc.SetLocalDescription(desc))
	c, err := newWHIP(t).calls.take(t.Context(), desc.SDP)
	must(err)
	t.Cleanup(func() { _ = c.pc.Close() })
	ready(c)
	must(pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: c.answer}))
	return track, sender
}

// TestRepeatUnderOldNumber: a packet that is sent again gets through, though hundreds have followed it.
func TestRepeatUnderOldNumber(t *testing.T) {
	var last atomic.Uint32
	track, _ := likeOBS(t, func(c *call) {
		c.pc.OnTrack(func(in *webrtc.TrackRemote, _ *webrtc.RTPReceiver) {
			for p, _, err := in.ReadRTP(); err == nil; p, _, err = in.ReadRTP() {
				last.Store(uint32(p.SequenceNumber))
			}
		})
	})
	for _, number := range []uint16{1000, 1900, 1001} {
		testproc.Eventually(t, "the packet arrives", func() error {
			if last.Load() == uint32(number) {
				return nil
			}
			if err := track.WriteRTP(&rtp.Packet{Header: rtp.Header{Version: 2, SequenceNumber: number}, Payload: []byte{0x41, 1}}); err != nil {
				return err
			}
			return testproc.ErrNotYet
		})
	}
}
