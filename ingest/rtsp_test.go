package ingest

import (
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluenviron/gortsplib/v5"
	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/description"
	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/bluenviron/gortsplib/v5/pkg/liberrors"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// testCamera sends H.264 with its parameters in the description only, AAC, G.722, and a track whose description is faulty.
type testCamera struct {
	stream *gortsplib.ServerStream
	addr   string
	calls  atomic.Int32
	boots  atomic.Int32                         // is added to the last byte of each picture
	conn   atomic.Pointer[gortsplib.ServerConn] // the last that has played
}

const cameraPassword = "s3cret-word"

func (c *testCamera) OnDescribe(ctx *gortsplib.ServerHandlerOnDescribeCtx) (*base.Response, *gortsplib.ServerStream, error) {
	c.calls.Add(1)
	if ctx.Path == "/moved" {
		return &base.Response{StatusCode: base.StatusFound, Header: base.Header{"Location": {"rtsp://" + strings.Replace(c.addr, "127.0.0.1", "localhost", 1) + "/a"}}}, nil, nil
	}
	if !ctx.Conn.VerifyCredentials(ctx.Request, "user", cameraPassword) {
		return &base.Response{StatusCode: base.StatusUnauthorized}, nil, liberrors.ErrServerAuth{}
	}
	return &base.Response{StatusCode: base.StatusOK}, c.stream, nil
}

func (c *testCamera) OnResponse(_ *gortsplib.ServerConn, r *base.Response) {
	if len(r.Body) > 0 {
		r.Body = append(r.Body, "m=audio 0 RTP/AVP 99\r\na=rtpmap:99 mpeg4-generic/8000\r\na=fmtp:99 config=zz\r\n"...)
	}
}

func (c *testCamera) OnSetup(*gortsplib.ServerHandlerOnSetupCtx) (*base.Response, *gortsplib.ServerStream, error) {
	return &base.Response{StatusCode: base.StatusOK}, c.stream, nil
}

func (c *testCamera) OnPlay(ctx *gortsplib.ServerHandlerOnPlayCtx) (*base.Response, error) {
	c.conn.Store(ctx.Conn)
	return &base.Response{StatusCode: base.StatusOK}, nil
}

func startCamera(t *testing.T) *testCamera {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := &testCamera{addr: l.Addr().String()}
	server := &gortsplib.Server{Handler: c, RTSPAddress: c.addr, Listen: func(string, string) (net.Listener, error) { return l, nil }}
	aac := &mpeg4audio.AudioSpecificConfig{Type: mpeg4audio.ObjectTypeAACLC, SampleRate: 48_000, ChannelConfig: 2}
	all := []*description.Media{
		{Type: "video", Formats: []format.Format{&format.H264{PayloadTyp: 96, PacketizationMode: 1, SPS: []byte(testSPS), PPS: []byte(testPPS)}}},
		{Type: "audio", Formats: []format.Format{&format.MPEG4Audio{PayloadTyp: 97, Config: aac, SizeLength: 13, IndexLength: 3, IndexDeltaLength: 3}}},
		{Type: "audio", Formats: []format.Format{&format.G722{}}},
	}
	c.stream = &gortsplib.ServerStream{Server: server, Desc: &description.Session{Medias: all}}
	if err := errors.Join(server.Start(), c.stream.Initialize()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	t.Cleanup(c.stream.Close)
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	var number uint16
	sending.Go(func() {
		sendFrames(t.Context(), func(d time.Duration) error {
			number++
			send := func(i int, timestamp uint32, payload ...byte) error {
				h := rtp.Header{Version: 2, Marker: true, PayloadType: uint8(96 + i), SequenceNumber: number, Timestamp: timestamp}
				return c.stream.WritePacketRTP(all[i], &rtp.Packet{Header: h, Payload: payload})
			}
			picture := keyFrame()[2]
			picture[len(picture)-1] += byte(c.boots.Load())
			_, _ = send(0, uint32(at(d)), picture...), send(1, uint32(number)*1024, 0, 16, 0, 8, 0x21) // a viewer may just be leaving
			return nil
		})
	})
	return c
}

func (c *testCamera) url(password, path string) string {
	return "rtsp://user:" + password + "@" + c.addr + path
}

// watch waits for a frame of each track of the broadcast "cam".
func watch(t *testing.T, o *moq.Origin, tracks ...string) {
	t.Helper()
	for _, track := range tracks {
		testproc.Eventually(t, "a viewer gets "+track, func() error {
			b, _, err := client.Find(t.Context(), o, "cam")
			if err != nil {
				return err
			}
			for _, err := range client.Frames(t.Context(), b, moq.TrackKey{Name: track}, moq.SubscribeOptions{}) {
				return err
			}
			return testproc.ErrNotYet
		})
	}
}

// TestCamera: picture and sound reach a viewer, other tracks are named, and a camera that hangs up is called again. No password
// shows.
func TestCamera(t *testing.T) {
	t.Parallel()
	c := startCamera(t)
	s, log := start(t, Config{Connect: startRelay(t.Context(), t), TLS: TLS{Insecure: true}, Pull: []string{
		"cam=" + c.url(cameraPassword, "/a"), "wrong=" + c.url("s3cret-typo", "/a"), "moved=" + c.url(cameraPassword, "/moved"),
	}})
	first := awaitMedia(t, s, "rtsp", time.Time{})
	watch(t, view(t, s, s.cfg.Connect), "video", "audio")
	c.conn.Load().Close()
	awaitMedia(t, s, "rtsp", first.Since)
	for _, text := range []string{"not carried: G722", "description of a track cannot be read", errPassword.Error(), errRedirect.Error()} {
		awaitLog(t, log, text)
	}
	if shown := log.String() + page(t, s, "/encoders") + page(t, s, "/metrics"); strings.Contains(shown, "s3cret") {
		t.Errorf("a password shows:\n%s", shown)
	}
}

// TestCameraOnDemand: the broadcast is announced without a call, and a viewer brings the call about.
func TestCameraOnDemand(t *testing.T) {
	t.Parallel()
	c := startCamera(t)
	s, _ := start(t, Config{Connect: startRelay(t.Context(), t), TLS: TLS{Insecure: true}, PullOnDemand: []string{"cam=" + c.url(cameraPassword, "/a")}})
	o := view(t, s, s.cfg.Connect)
	if _, _, err := client.Find(t.Context(), o, "cam"); err != nil || c.calls.Load() != 0 {
		t.Fatalf("%v after %d calls, want none", err, c.calls.Load())
	}
	watch(t, o, media.HangCatalog, "video")
}
