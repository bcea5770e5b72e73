package testsend

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/interceptor"
	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// WHIP is an encoder of H.264 and Opus. It ignores requests for key frames and repeats.
type WHIP struct {
	Tracks []*Track
	pc     *webrtc.PeerConnection
}

// Post returns what exchanges an offer for an answer at the URL of a WHIP endpoint.
func Post(t testing.TB, url string) func(offer string) (string, error) {
	return func(offer string) (string, error) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(offer))
		if err != nil {
			return "", err
		}
		req.Header.Set("Content-Type", "application/sdp")
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return "", err
		}
		defer func() { _ = res.Body.Close() }()
		answer, err := io.ReadAll(res.Body)
		if res.StatusCode != http.StatusCreated {
			return "", fmt.Errorf("%s: %s", res.Status, answer)
		}
		return string(answer), err
	}
}

// DialWHIP returns once the call is connected. It ends with the test.
func DialWHIP(t *testing.T, exchange func(offer string) (string, error), streams ...*testpack.RTP) *WHIP {
	t.Helper()
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetIPFilter(net.IP.IsLoopback)
	settings.SetRemoteIPFilter(net.IP.IsLoopback)
	return dialWHIP(t, settings, exchange, streams)
}

// DialWHIPFrom is [DialWHIP] with the only socket to use, such as one in a network namespace.
func DialWHIPFrom(t *testing.T, socket net.PacketConn, exchange func(offer string) (string, error), streams ...*testpack.RTP) *WHIP {
	t.Helper()
	mux := ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: socket})
	t.Cleanup(func() { _ = mux.Close() })
	var settings webrtc.SettingEngine
	settings.SetICEUDPMux(mux)
	return dialWHIP(t, settings, exchange, streams)
}

func dialWHIP(t *testing.T, settings webrtc.SettingEngine, exchange func(offer string) (string, error), streams []*testpack.RTP) *WHIP {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings), webrtc.WithInterceptorRegistry(new(interceptor.Registry))).NewPeerConnection(webrtc.Configuration{})
	must(err)
	w := &WHIP{pc: pc}
	t.Cleanup(w.Close)
	for i, s := range streams {
		codec := webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeH264}
		if s.Codec == testpack.Opus {
			codec.MimeType = webrtc.MimeTypeOpus
		}
		track, err := webrtc.NewTrackLocalStaticRTP(codec, fmt.Sprint(i), "test")
		must(err)
		sender, err := pc.AddTrack(track)
		must(err)
		report := func(p rtcp.Packet) error { return pc.WriteRTCP([]rtcp.Packet{p}) }
		w.Tracks = append(w.Tracks, &Track{*s, uint32(sender.GetParameters().Encodings[0].SSRC), track.WriteRTP, report})
	}
	offer, err := pc.CreateOffer(nil)
	must(err)
	must(pc.SetLocalDescription(offer))
	answer, err := exchange(offer.SDP)
	must(err)
	must(pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: answer}))
	testproc.Eventually(t, "the call is connected", func() error {
		if pc.ConnectionState() != webrtc.PeerConnectionStateConnected {
			return testproc.ErrNotYet
		}
		return nil
	})
	return w
}

// SendSilence sends Opus on the first track until hangUp is called, or the test ends.
func (w *WHIP) SendSilence(t *testing.T) (hangUp func()) {
	const period, samples = 20 * time.Millisecond, 960
	ctx, cancel := context.WithCancel(t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		silence := testpack.Frame{Units: [][]byte{{0xf8, 0xff, 0xfe}}}
		for range timing.Ticks(ctx, period) {
			silence.PTS += samples
			if err := w.Tracks[0].Write(silence); err != nil {
				t.Error(err)
				return
			}
		}
	})
	hangUp = func() {
		cancel()
		sending.Wait()
		w.Close()
	}
	t.Cleanup(hangUp)
	return hangUp
}

// Close hangs up, without a DELETE request.
func (w *WHIP) Close() { _ = w.pc.Close() }
