//go:build e2e && long

package e2e

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestFirefoxRewinds: with each engine a viewer seeks back, returns to live, and watches an ended recording.
func TestFirefoxRewinds(t *testing.T) {
	t.Parallel()
	b := testbrowser.Firefox(t)
	origin, edge := testmedia.StartRecorded(t)
	for engine, without := range engines {
		t.Run(engine, func(t *testing.T) {
			name := testproc.Unique("rewind") + ".hang"
			publisher := testmedia.Publish(t, origin, name, testmedia.LoopedSource(t)("-f", "mpegts", "-"))
			p, source := strictPage(t, b, edge, without...), map[string]any{"src": edge.URL("https") + name, "certificate": edge.Fingerprint}
			addPlayer(t, p, source)
			p.Become(t, player+`.state === "live" && `+player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 8`)
			p.Evaluate(t, player+`.currentTime = 3`, nil)
			awaitReplayFrames(t, p)
			p.Evaluate(t, player+`.seekToLive()`, nil)
			awaitFrames(t, p)

			testproc.Terminate(t, publisher)
			p.Become(t, player+`.ended`)
			addPlayer(t, p, source)
			playLastShow(t, p)
			awaitReplayFrames(t, p)
			expect(t, p, `[`+player+`.streamType, part("canvas").hidden]`, fmt.Sprint("on-demand,", engine == "MSE"))
			p.Evaluate(t, player+`.currentTime = `+player+`.duration - 3`, nil)
			awaitReplayFrames(t, p)
			p.Become(t, player+`.ended`)
			for line := range strings.Lines(p.Console(t)) {
				// Firefox reports in the same way that it distrusts the certificate, and that the page forbids the worker.
				if strings.Contains(line, "uncaught") && !strings.Contains(line, "wss://") && !strings.Contains(line, "require-trusted-types-for") {
					t.Error(line)
				}
			}
		})
	}
}

// TestPlayerRewindsPastAStoppedTrack: one track of a run stops after 3 s, and a viewer plays through that point and seeks beyond it.
func TestPlayerRewindsPastAStoppedTrack(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	for stopped, seconds := range map[string][2]int{"audio": {600, 3}, "video": {3, 600}} {
		name := stopped + ".hang"
		testmedia.Publish(t, origin, name, exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields(fmt.Sprintf("-loglevel error "+
			"-re -f lavfi -i testsrc2=size=320x180:rate=15:d=%d -re -f lavfi -i sine=r=48000:d=%d -c:v libx264 -preset ultrafast -tune zerolatency "+
			"-g 15 -pix_fmt yuv420p -c:a aac -ac 2 -max_interleave_delta 200000 -f mpegts -", seconds[0], seconds[1]))...))
		for engine, without := range engines {
			t.Run(stopped+" "+engine, func(t *testing.T) { // not parallel: it would queue behind other tests until the broadcast is over
				p := strictPage(t, b, edge, without...)
				addPlayer(t, p, map[string]any{"src": edge.URL("https") + name, "certificate": edge.Fingerprint})
				p.Become(t, player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 15`)
				for _, from := range []int{1, 10} {
					p.Evaluate(t, player+`.pause(); `+player+`.currentTime = 0.5`, nil) // so that the last picture is a new one
					p.Become(t, `!`+player+`.seeking`)
					p.Evaluate(t, fmt.Sprintf(`window.shown = %s.stats.frames; %[1]s.currentTime = %d; %[1]s.play()`, player, from), nil)
					p.Become(t, fmt.Sprintf(`%s.state === "replay" && %[1]s.currentTime > %d`, player, from+4))
					if engine == "MSE" {
						p.Evaluate(t, `window.before = part("video").currentTime`, nil)
						p.Become(t, `!part("video").paused && part("video").currentTime > before + 1`)
					} else {
						expect(t, p, player+`.stats.frames > shown`, "true")
					}
					if stopped == "audio" {
						awaitReplayFrames(t, p)
					}
				}
			})
		}
	}
}

// TestPlayerFallsBackToOurHLS: a browser without decoders plays a live broadcast from moqmesh-hls, the next run, and its recording.
func TestPlayerFallsBackToOurHLS(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	listen, name := testproc.FreeAddr(t), testproc.Unique("hls")+".hang"
	testproc.Start(t, "hls", exec.Command(testproc.Program(t, "moqmesh-hls"), "--connect", origin.URL("moqt"), "--connect-tls-fingerprint", origin.Fingerprint,
		"--listen", listen, "--auth-public", "**", "--auth-public", "**/.rewind/*"))
	p := b.OpenURL(t, "hls", servePlayer(t, http.NewServeMux()))
	p.Evaluate(t, `for (const name of ["VideoDecoder", "MediaSource", "ManagedMediaSource"]) delete globalThis[name];
		import("/moqmesh/moq-player.js").then(() => true)`, nil)
	play := func(playlist string) {
		addPlayer(t, p, map[string]any{"src": edge.URL("http") + name, "hls": "http://" + listen + "/" + name + playlist})
	}
	play("/index.m3u8")
	p.Become(t, player+`.state === "unreachable"`) // it comes before the broadcast
	film := testmedia.LoopedSource(t)
	publisher := testmedia.Publish(t, origin, name, film("-f", "mpegts", "-"))
	p.Become(t, player+`.state === "live" && `+player+`.stats.frames > 300`)
	expect(t, p, `[`+player+`.stats.transport, `+player+`.videoWidth, `+player+`.duration]`, "HLS,640,Infinity")
	p.Evaluate(t, player+`.pause()`, nil)
	p.Evaluate(t, player+`.play()`, nil)
	awaitFrames(t, p)
	testproc.Terminate(t, publisher)
	p.Become(t, player+`.ended`)
	publisher = testmedia.Publish(t, origin, name, film("-f", "mpegts", "-"))
	p.Become(t, player+`.state === "live"`)
	awaitFrames(t, p)
	testproc.Terminate(t, publisher)
	p.Become(t, player+`.ended`)

	play("/.rewind/index.m3u8")
	awaitReplayFrames(t, p)
	p.Evaluate(t, player+`.currentTime = `+player+`.duration - 3`, nil)
	p.Become(t, player+`.ended`)
}
