//go:build timing

package timing

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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
	byWebTransport, byWebSocket, byFirefox, byHLS, unshaped = "WebTransport", "WebSocket", "Firefox", "hls.js", "unshaped"
	ofThree, ofOne, ofWorker                                = "three", "one", "worker"

	bestHeight = 180
)

// lineViewer is a page behind a line of its own.
type lineViewer struct {
	way, source string
	line        *testnet.Line
	page        testbrowser.Page
}

func viewersOf(source string, ways ...string) (viewers []*lineViewer) {
	for _, way := range ways {
		viewers = append(viewers, &lineViewer{way: way, source: source})
	}
	return viewers
}

func (v *lineViewer) String() string { return v.source + ", " + v.way }

// viewing is the result of window.viewing in test/js/viewing.mjs, in seconds.
type viewing struct {
	Frozen, Silent, Latency float64
	Thawed                  float64 // when the first freeze ended
	Switches                []struct{ After, Height float64 }
}

func (v viewing) String() string {
	return fmt.Sprintf("frozen %.1f s, silent %.2f s, latency %.1f s, heights %.1f", v.Frozen, v.Silent, v.Latency, v.Switches)
}

func (v *lineViewer) viewing(t *testing.T, from, to time.Time) (seen viewing) {
	t.Helper()
	v.page.Evaluate(t, fmt.Sprintf("window.viewing(%d, %d)", from.UnixMilli(), to.UnixMilli()), &seen)
	return seen
}

// lineLab is a host with a relay, a host with browsers, and a line between them for each viewer.
type lineLab struct {
	servers, clients *testnet.Host
	relay            *testrelay.Relay
	viewers          []*lineViewer
}

// encodeLadder returns a file with H.264 at 1,000, 400 and 150 kbit/s, which repeats after 8 s, and a steady tone.
func encodeLadder(t *testing.T, length time.Duration) string {
	t.Helper()
	loop, path := filepath.Join(t.TempDir(), "loop.mp4"), filepath.Join(t.TempDir(), "ladder.mp4")
	args := "-loglevel error -f lavfi -i testsrc2=size=320x180:rate=15,noise=alls=25:allf=t -t 8 " +
		"-c:v libx264 -preset superfast -tune zerolatency,fastdecode -i_qfactor 0.4 -g 30 -sc_threshold 0 -pix_fmt yuv420p"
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

// newLineLab lays the lines, starts the relay, and publishes what the viewers will watch.
func newLineLab(t *testing.T, ladder string, viewers []*lineViewer) *lineLab {
	t.Helper()
	l := &lineLab{servers: testnet.NewHost(t, "servers", "10.199.0.1"), clients: testnet.NewHost(t, "clients", "10.199.0.2"), viewers: viewers}
	sources := map[string]string{}
	for i, v := range viewers {
		v.line = testnet.NewLine(t, l.servers, l.clients, uint8(i))
		sources[v.source] = map[string]string{ofThree: "0:v", ofOne: "0:v:0", ofWorker: "0:v:0"}[v.source]
	}
	config := filepath.Join(t.TempDir(), "relay.toml")
	if err := os.WriteFile(config, []byte(testrelay.NewerConfig(testrelay.Config{Addr: "0.0.0.0:4443", More: "[cluster]\ninternal_peers = [\"127.0.0.1\"]\n"})), 0o600); err != nil {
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

func (l *lineLab) start(t *testing.T, program string, args ...string) *testproc.Process {
	t.Helper()
	cmd := exec.Command(testproc.Program(t, program), args...)
	l.servers.Place(cmd)
	return testproc.Start(t, program, cmd)
}

// startService starts a client of the relay.
func (l *lineLab) startService(t *testing.T, program string, args ...string) *testproc.Process {
	t.Helper()
	return l.start(t, program, append(args, "--connect", l.relay.URL("moqt"), "--connect-tls-fingerprint", l.relay.Fingerprint)...)
}

// startWorkers starts two transcoders, and returns the cheaper one, which gets the work.
func (l *lineLab) startWorkers(t *testing.T) *testproc.Process {
	t.Helper()
	args := []string{"--transcode", ofWorker + ".hang", "--ladder", "144p:400k", "--ladder", "90p:150k"}
	active := l.startService(t, "moqmesh-transcode", args...)
	l.startService(t, "moqmesh-transcode", append(args, "--cost", "50000000")...)
	return active
}

// open opens the viewers' pages, and waits until all hear audio and see video.
func (l *lineLab) open(t *testing.T) {
	t.Helper()
	chromium := testbrowser.Launch(t, l.clients.Place)
	var firefox *testbrowser.Browser
	for _, v := range l.viewers {
		browser, page, relay := chromium, "line", v.line.Server+":4443/"
		query := url.Values{"src": {"https://" + relay + v.source + ".hang"}, "certificate": {l.relay.Fingerprint}, "websocket": {"http://" + relay}}
		switch v.way {
		case byWebTransport, byWebSocket:
			query.Set("transport", strings.ToLower(v.way))
		case byHLS:
			page, query = "hlsline", url.Values{"url": {"http://" + v.line.Server + ":8888/" + v.source + ".hang/index.m3u8"}, "rate": {"1.5"}}
		case byFirefox:
			if firefox == nil {
				firefox = testbrowser.Firefox(t, l.clients.Place)
			}
			browser = firefox
		}
		site, err := url.Parse(testbrowser.Site(t, page))
		if err != nil {
			t.Fatal(err)
		}
		local := serveOn(t, l.clients.ListenAt(t, "127.0.0.1"), httputil.NewSingleHostReverseProxy(site)) // a secure context
		v.page = browser.OpenURL(t, page, local+"/"+page+"?"+query.Encode())
		if v.way == byFirefox {
			v.page.Become(t, "window.height > 0")
			v.page.Click(t, "moq-player")
		}
	}
	for _, v := range l.viewers {
		v.page.Become(t, fmt.Sprintf("/* %s */ window.heard === true && window.height > 0", v))
	}
}

// reshape changes all lines but that of the unshaped viewer.
func (l *lineLab) reshape(s netpath.Shape) {
	for _, v := range l.viewers {
		if v.way != unshaped {
			v.line.Reshape(s)
		}
	}
}

// fixedLine has a round trip of 40 ms, and a queue of 200 ms or 15 kB.
func fixedLine(kbits int) netpath.Shape {
	rate := kbits * 1000 / 8
	return netpath.Shape{Rate: float64(rate), Delay: 20 * time.Millisecond, Queue: max(rate/5, 15_000)}
}
