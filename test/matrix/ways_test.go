//go:build e2e

package matrix

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/codecs"
	"github.com/bluenviron/gortmplib/pkg/message"
	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
)

// way is a way in. send connects, sends a take in real time, and hangs up.
type way struct {
	name        string
	send        func(*testing.T, *broadcast, take)
	setting     string // the ingest's setting for this way; "" = no ingest is needed
	rtp, webRTC bool
	marks       bool // it has MPEG-TS, and so carries cues and tags
	sparse      bool // it leaves out group numbers
	endsRun     bool // hanging up is a clean end, and not a lost connection
}

var ways = []way{
	{name: "file", send: sendFile, endsRun: true, marks: true},
	{name: "pipe", send: sendPipe, endsRun: true, marks: true},
	{name: "RTMP", send: sendRTMP, setting: "rtmp"},
	{name: "SRT", send: sendSRT, setting: "srt", endsRun: true, marks: true},
	{name: "WHIP", send: sendWHIP, setting: "whip", rtp: true, webRTC: true},
	{name: "RTSP", send: sendRTSP, setting: "pull", rtp: true},
}

var costs = [...]string{primary: "0", standby: "10000000"}

func (b *broadcast) streamKey(encoder int) string { return b.name + "?cost=" + costs[encoder] }

// publish starts "moqmesh publish", and returns when it is connected.
func publish(t *testing.T, b *broadcast, k take, input func(*exec.Cmd)) (wait func()) {
	cmd := b.site.relay.Ours(t, "publish", "--name", b.name, "--media", "--json", "--cost", costs[k.encoder()])
	connectedc := make(chan struct{})
	cmd.Stdout = &testproc.FirstWrite{Do: func() { close(connectedc) }}
	input(cmd)
	p := testproc.Start(t, "publish", cmd)
	await(t, "the publisher connects", connectedc)
	return func() {
		p.Succeed(t)
		b.addLog(p.Tail())
	}
}

func sendFile(t *testing.T, b *broadcast, k take) {
	var file bytes.Buffer
	write := muxMarked(t, &file, k)
	for _, p := range k {
		must(t, write(p))
	}
	path := filepath.Join(t.TempDir(), "media.ts")
	must(t, os.WriteFile(path, file.Bytes(), 0o600))
	wait := publish(t, b, k, func(cmd *exec.Cmd) { cmd.Args = append(cmd.Args, path) })
	b.pace(t, k, func(packet) error { return nil }) // the publisher has its own pace; this notes how late it is
	wait()
}

func sendPipe(t *testing.T, b *broadcast, k take) {
	out, in := testproc.Pipe(t)
	wait := publish(t, b, k, func(cmd *exec.Cmd) { cmd.Stdin = out })
	must(t, out.Close())
	b.pace(t, k, muxMarked(t, in, k))
	must(t, in.Close())
	wait()
}

func sendRTMP(t *testing.T, b *broadcast, k take) {
	c := &gortmplib.Client{URL: &url.URL{Scheme: "rtmp", Host: b.ingest, Path: "/live", Fragment: b.streamKey(k.encoder())}, Publish: true}
	must(t, c.Initialize(t.Context()))
	defer c.Close()
	sets := b.takes[0].firstFrame().units
	video, audio := &gortmplib.Track{Codec: &codecs.H264{SPS: sets[0], PPS: sets[1]}}, &gortmplib.Track{Codec: &codecs.MPEG4Audio{Config: &aacConfig}}
	w := &gortmplib.Writer{Conn: c, Tracks: []*gortmplib.Track{video, audio}}
	switch k.codec(false) {
	case "":
		w.Tracks = w.Tracks[:1]
	case "ulaw":
		audio.Codec = &codecs.G711{MULaw: true, ChannelCount: 1}
	}
	must(t, w.Initialize())
	b.pace(t, k, func(p packet) error {
		if p.video {
			return w.WriteH264(video, p.pts.Round(time.Millisecond), p.dts.Round(time.Millisecond), p.units)
		}
		if p.codec == "ulaw" {
			return w.WriteG711(audio, p.pts.Round(time.Millisecond), p.units[0])
		}
		return w.WriteMPEG4Audio(audio, p.pts.Round(time.Millisecond), p.units[0])
	})
	if k[len(k)-1].due > showTime-keyInterval { // before that, the connection is lost
		must(t, c.Write(&message.CommandAMF0{ChunkStreamID: 3, Name: "deleteStream", Arguments: amf0.Data{nil, 1.0}}))
	}
	// Closing with answers unread would reset the connection, and lose what is on its way.
	must(t, c.NetConn().SetDeadline(time.Now().Add(testproc.Timeout)))
	_ = c.NetConn().(*net.TCPConn).CloseWrite() // the ingest may have closed first
	_, _ = io.Copy(io.Discard, c.NetConn())
}

// countedWriter counts calls.
type countedWriter struct {
	io.Writer
	calls uint64
}

func (w *countedWriter) Write(b []byte) (int, error) {
	w.calls++
	return w.Writer.Write(b)
}

func sendSRT(t *testing.T, b *broadcast, k take) {
	cfg := srt.DefaultConfig()
	cfg.Latency = time.Second
	cfg.StreamId = "publish:" + b.streamKey(k.encoder())
	cfg.SendDropDelay, cfg.ConnectionTimeout, cfg.PeerIdleTimeout = testproc.Timeout, testproc.Timeout, testproc.Timeout // the machine may be busy
	conn, err := srt.Dial("srt", b.ingest, cfg)
	must(t, err)
	defer func() { must(t, conn.Close()) }()
	w := &countedWriter{Writer: conn}
	b.pace(t, k, muxMarked(t, w, k))
	testproc.Eventually(t, "all packets are acknowledged", func() error {
		var s srt.Statistics
		if conn.Stats(&s); s.Accumulated.PktSentUnique < w.calls || s.Instantaneous.PktSendBuf > 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// sendRTP sends video and audio, each with a sender report every second.
func sendRTP(t *testing.T, b *broadcast, k take, tracks []*testsend.Track) {
	epoch, nextReport := time.Now(), make(map[*testsend.Track]time.Duration)
	b.pace(t, k, func(p packet) error {
		track := tracks[1]
		if p.video {
			track = tracks[0]
		}
		if p.due >= nextReport[track] {
			nextReport[track] = p.due + time.Second
			must(t, track.Report(ticks(p.pts), epoch.Add(p.captured)))
		}
		return track.Write(testpack.Frame{PTS: ticks(p.pts), Units: p.units})
	})
}

func sendWHIP(t *testing.T, b *broadcast, k take) {
	post := testsend.Post(t, "http://"+b.ingest+"/whip/"+b.streamKey(k.encoder()))
	w := testsend.DialWHIP(t, post, &testpack.RTP{Codec: testpack.H264}, &testpack.RTP{Codec: testpack.Opus, Zero: 1 << 30})
	defer w.Close()
	sendRTP(t, b, k, w.Tracks)
	testproc.Eventually(t, "the media arrives, since hanging up would overtake it", func() error {
		if size, _ := b.received(t, k.encoder()); size < k.size() {
			return fmt.Errorf("%d of %d bytes", size, k.size())
		}
		return nil
	})
}

// camera answers the ingest only while it has a take to send.
type camera struct {
	addr    string
	onc     chan struct{} // lets one request in
	tracksc chan []*testsend.Track
	offc    chan struct{}
}

func startCamera(t *testing.T) *camera {
	c := &camera{onc: make(chan struct{}), tracksc: make(chan []*testsend.Track), offc: make(chan struct{}, 1)}
	c.addr = testsend.Camera{
		Media: []testsend.Media{{RTP: testpack.RTP{Codec: testpack.H264}}, {RTP: testpack.RTP{Codec: testpack.AAC, Zero: 1 << 30}, Parameters: ";config=1188"}},
		Challenge: func(method, _ string) string {
			if method == "DESCRIBE" {
				select {
				case <-c.onc:
				case <-t.Context().Done():
				}
			}
			return ""
		},
		Play: func(ctx context.Context, tracks []*testsend.Track) {
			select {
			case c.tracksc <- tracks:
				<-c.offc
			case <-ctx.Done():
			}
		},
	}.Start(t)
	return c
}

func sendRTSP(t *testing.T, b *broadcast, k take) {
	c := b.cameras[k.encoder()]
	var tracks []*testsend.Track
	for timeout := time.After(testproc.Timeout); tracks == nil; {
		select {
		case c.onc <- struct{}{}:
		case tracks = <-c.tracksc:
		case <-timeout:
			t.Fatal("the ingest does not pull the camera")
		}
	}
	defer func() { c.offc <- struct{}{} }()
	sendRTP(t, b, k, tracks)
}
