// Package testlines puts browsers behind slow lines, in network namespaces, and reads what they show and play.
package testlines

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// How viewers watch, and what: three renditions, the best of them alone, or that with a transcoder's.
const (
	ByWebTransport, ByWebSocket, ByHLS, Unshaped = "WebTransport", "WebSocket", "hls.js", "unshaped" // in Chromium
	ByFirefox, ByFirefoxESR                      = "Firefox", "ESR"                                  // over WebTransport, and over a WebSocket
	OfThree, OfOne, OfWorker                     = "three", "one", "worker"

	BestHeight = 180
)

// Viewer is a page behind a line of its own.
type Viewer struct {
	Way, Source string
	Line        *testnet.Line
	Page        testbrowser.Page
}

// ViewersOf returns one viewer of a source for each way of watching.
func ViewersOf(source string, ways ...string) (viewers []*Viewer) {
	for _, way := range ways {
		viewers = append(viewers, &Viewer{Way: way, Source: source})
	}
	return viewers
}

func (v *Viewer) String() string { return v.Source + ", " + v.Way }

// Viewing is the result of window.viewing in test/js/viewing.mjs, in seconds.
type Viewing struct {
	Frozen, Silent, Latency float64
	Thawed                  float64 // when the first freeze ended
	Switches                []struct{ After, Height float64 }
}

func (v Viewing) String() string {
	return fmt.Sprintf("frozen %.1f s, silent %.2f s, latency %.1f s, heights %.1f", v.Frozen, v.Silent, v.Latency, v.Switches)
}

// Viewing returns what the viewer saw and heard between two times.
func (v *Viewer) Viewing(t *testing.T, from, to time.Time) (seen Viewing) {
	t.Helper()
	v.Page.Evaluate(t, fmt.Sprintf("window.viewing(%d, %d)", from.UnixMilli(), to.UnixMilli()), &seen)
	return seen
}

// Lab is a host with a relay, a host with browsers, and a line between them for each viewer.
type Lab struct {
	servers, clients *testnet.Host
	relay            *testrelay.Relay
	Viewers          []*Viewer
}

// EncodeLadder returns a file with H.264 at 1,000, 400 and 150 kbit/s, which repeats after 8 s, and a steady tone.
// The interval of its key frames must divide 8 s.
func EncodeLadder(t *testing.T, length, interval time.Duration) string {
	t.Helper()
	loop, path := filepath.Join(t.TempDir(), "loop.mp4"), filepath.Join(t.TempDir(), "ladder.mp4")
	args := "-loglevel error -f lavfi -i testsrc2=size=320x180:rate=15,noise=alls=25:allf=t -t 8 " +
		"-c:v libx264 -preset superfast -tune zerolatency,fastdecode -i_qfactor 0.4 -sc_threshold 0 -pix_fmt yuv420p -g " + fmt.Sprint(15*interval.Seconds())
	for i, step := range []struct {
		size  string
		kbits int
	}{{"320x180", 1000}, {"256x144", 400}, {"160x90", 150}} {
		args += fmt.Sprintf(" -map 0:v -s:v:%[1]d %[2]s -b:v:%[1]d %[3]dk -maxrate:v:%[1]d %[3]dk -bufsize:v:%[1]d %[4]dk", i, step.size, step.kbits, step.kbits/2)
	}
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields(args), loop)...))
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), "-loglevel", "error", "-stream_loop", "-1", "-i", loop, "-f", "lavfi", "-i", "sine=sample_rate=48000",
		"-map", "0", "-map", "1", "-c:v", "copy", "-c:a", "aac", "-aac_coder", "fast", "-b:a", "64k", "-t", fmt.Sprint(length.Seconds()), path))
	return path
}

// NewLab lays the lines, starts the relay, and publishes what the viewers will watch.
func NewLab(t *testing.T, ladder string, viewers []*Viewer) *Lab {
	t.Helper()
	l := &Lab{servers: testnet.NewHost(t, "servers", "10.199.0.1"), clients: testnet.NewHost(t, "clients", "10.199.0.2"), Viewers: viewers}
	sources := map[string]string{}
	for i, v := range viewers {
		v.Line = testnet.NewLine(t, l.servers, l.clients, uint8(i))
		sources[v.Source] = map[string]string{OfThree: "0:v", OfOne: "0:v:0", OfWorker: "0:v:0"}[v.Source]
	}
	config := filepath.Join(t.TempDir(), "relay.toml")
	text := testrelay.NewerConfig(testrelay.Config{Addr: "0.0.0.0:4443", Rewind: true, More: "[cluster]\ninternal_peers = [\"127.0.0.1\"]\n"})
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	l.relay = &testrelay.Relay{Addr: "127.0.0.1:4443", Host: l.servers, Process: l.start(t, "moqmesh-relay", config)}
	l.relay.AwaitReady(t)
	for source, video := range sources {
		args := append([]string{"-loglevel", "error", "-re", "-i", ladder, "-map", video},
			strings.Fields("-map 0:a -c copy -f mpegts -pes_payload_size 0 -muxdelay 0 -flush_packets 1 -")...)
		testmedia.Publish(t, l.relay, source+".hang", exec.Command(testproc.Tool(t, "ffmpeg"), args...))
		l.relay.AwaitAnnounced(t, source+".hang")
	}
	return l
}

func (l *Lab) start(t *testing.T, program string, args ...string) *testproc.Process {
	t.Helper()
	cmd := exec.Command(testproc.Program(t, program), args...)
	l.servers.Place(cmd)
	return testproc.Start(t, program, cmd)
}

// StartService starts a client of the relay.
func (l *Lab) StartService(t *testing.T, program string, args ...string) *testproc.Process {
	t.Helper()
	return l.start(t, program, append(args, "--connect", l.relay.URL("moqt"), "--connect-tls-fingerprint", l.relay.Fingerprint)...)
}

// StartWorkers starts two transcoders, and returns the cheaper one, which gets the work.
func (l *Lab) StartWorkers(t *testing.T) *testproc.Process {
	t.Helper()
	args := []string{"--transcode", OfWorker + ".hang", "--ladder", "144p:400k", "--ladder", "90p:150k"}
	active := l.StartService(t, "moqmesh-transcode", args...)
	l.StartService(t, "moqmesh-transcode", append(args, "--cost", "50000000")...)
	return active
}

// Open opens the viewers' pages, and waits until all hear audio and see video.
func (l *Lab) Open(t *testing.T) {
	t.Helper()
	chromium := testbrowser.Launch(t, l.clients.Place)
	firefoxes := map[string]func() *testbrowser.Browser{
		ByFirefox:    sync.OnceValue(func() *testbrowser.Browser { return testbrowser.Firefox(t, l.clients.Place) }),
		ByFirefoxESR: sync.OnceValue(func() *testbrowser.Browser { return testbrowser.FirefoxESR(t, l.clients.Place) }),
	}
	for _, v := range l.Viewers {
		browser, page, relay := chromium, "line", v.Line.Server+":4443/"
		query := url.Values{"src": {"https://" + relay + v.Source + ".hang"}, "certificate": {l.relay.Fingerprint}, "websocket": {"http://" + relay}}
		switch v.Way {
		case ByWebTransport, ByWebSocket:
			query.Set("transport", strings.ToLower(v.Way))
		case ByHLS:
			page, query = "hlsline", url.Values{"url": {"http://" + v.Line.Server + ":8888/" + v.Source + ".hang/index.m3u8"}, "rate": {"1.5"}}
		case ByFirefox:
			browser = firefoxes[v.Way]()
			query.Set("transport", "webtransport")
		case ByFirefoxESR:
			browser = firefoxes[v.Way]()
		}
		site, err := url.Parse(testbrowser.Site(t, page))
		if err != nil {
			t.Fatal(err)
		}
		local := testnet.Serve(t, l.clients.ListenAt(t, "127.0.0.1"), httputil.NewSingleHostReverseProxy(site)) // a secure context
		v.Page = browser.OpenURL(t, page, local+"/"+page+"?"+query.Encode())
		if browser != chromium { // Firefox plays audio only after a click
			v.Page.Become(t, "window.height > 0")
			v.Page.Click(t, "moq-player")
		}
	}
	for _, v := range l.Viewers {
		v.Page.Become(t, fmt.Sprintf("/* %s */ window.heard === true && window.height > 0", v))
	}
}

// Reshape changes all lines but that of the unshaped viewer.
func (l *Lab) Reshape(s netpath.Shape) {
	for _, v := range l.Viewers {
		if v.Way != Unshaped {
			v.Line.Reshape(s)
		}
	}
}

// FixedLine has a round trip of 40 ms, and a queue of 200 ms or 15 kB.
func FixedLine(kbits int) netpath.Shape {
	rate := kbits * 1000 / 8
	return netpath.Shape{Rate: float64(rate), Delay: 20 * time.Millisecond, Queue: max(rate/5, 15_000)}
}
