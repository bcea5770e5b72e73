//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/web"
)

// TestPlayerRewinds: through two relays a viewer seeks with the keyboard, pauses, goes back to live, and watches the recording to
// its end. Who comes after the end can play it from its start, also by its id. One page decodes with WebCodecs over WebTransport, the other with Media
// Source Extensions over a WebSocket.
func TestPlayerRewinds(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	name := testproc.Unique("rewind") + ".hang"
	publisher := testmedia.Publish(t, origin, name, loopClip(t, "-c copy"))
	pages := map[string]testbrowser.Page{"https": strictPage(t, b, edge), "http": strictPage(t, b, edge, "VideoDecoder")}
	add := func(scheme string, p testbrowser.Page) {
		addPlayer(t, p, map[string]any{"src": edge.URL(scheme) + name, "certificate": edge.Fingerprint})
		p.Evaluate(t, `for (const type of ["seeking", "seeked"]) `+player+`.addEventListener(type, () => events.push(type))`, nil)
	}
	path := testmedia.AwaitReplay(t, edge, name)
	run := strings.TrimSuffix(filepath.Base(path), ".hang")
	for scheme, p := range pages {
		add(scheme, p)
		var failure string
		p.Evaluate(t, fmt.Sprintf(`import("/moqmesh/moq.js").then(({ connect }) => connect(%q, { hashes: [%q], webSocket: "" }))
			.then((session) => session.fetch(%q, "video", 99999).finally(() => session.close())).catch((err) => err.name)`,
			strings.Replace(edge.URL(scheme), "http:", "ws:", 1), edge.Fingerprint, path), &failure)
		if failure != "NotFoundError" {
			t.Errorf("over %s a fetch of a group that does not exist fails with %s", scheme, failure)
		}
	}
	for _, p := range pages {
		p.Become(t, player+`.state === "live" && `+player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 4 && !part("#seek").hidden`)
		p.Evaluate(t, `events.length = 0; part("#seek").focus(); `+player+`.addEventListener("seeked", () => { window.sought = `+player+`.currentTime; })`, nil)
		p.Press(t, "Home")
		awaitReplayFrames(t, p)
		expect(t, p, `[events.slice(0, 3), sought < 1, `+player+`.duration]`, "seeking,seeked,playing,true,Infinity")
		if spoken := p.AriaSnapshot(t); !strings.Contains(spoken, `slider "Seek"`) || !strings.Contains(spoken, `button "Back to live"`) {
			t.Errorf("a screen reader is given\n%s", spoken)
		}
		p.Screenshot(t, "rewound")
		p.Press(t, "l")
		awaitFrames(t, p)
		p.Evaluate(t, player+`.pause(); window.held = `+player+`.currentTime`, nil)
	}
	for _, p := range pages {
		p.Become(t, player+`.seekable.end(0) > held + 2`)
		expect(t, p, player+`.currentTime - held`, "0")
		p.Evaluate(t, player+`.play()`, nil)
		awaitReplayFrames(t, p)
	}
	testproc.Terminate(t, publisher)
	for scheme, p := range pages {
		p.Become(t, player+`.ended && `+player+`.currentTime === `+player+`.duration && `+player+`.duration > held + 1`)
		add(scheme, p)
		p.Evaluate(t, player+`.addEventListener("playing", () => { window.began ??= `+player+`.currentTime; })`, nil)
		playLastShow(t, p)
		awaitReplayFrames(t, p)
		expect(t, p, `[began < 1, `+player+`.streamType, part("#golive").hidden]`, "true,on-demand,true")
		p.Evaluate(t, `part("#seek").focus()`, nil)
		p.Press(t, "l") // there is no live broadcast to go to
		expect(t, p, `["replay", "buffering", "ended"].includes(`+player+`.state)`, "true")

		addPlayer(t, p, map[string]any{"src": edge.URL(scheme) + name, "certificate": edge.Fingerprint, "run": run})
		awaitReplayFrames(t, p)
		if log := p.Console(t); strings.Contains(log, "uncaught") {
			t.Error(log)
		}
	}
}

// TestPlayerCrossesRuns: an encoder is restarted with another video size. A viewer who comes later rewinds into the first run, and
// plays on into the second, with either engine. At the seek, the SourceBuffers are busy and hold the same timestamps of the second run.
func TestPlayerCrossesRuns(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	name := testproc.Unique("runs") + ".hang"
	source := map[string]any{"src": edge.URL("https") + name, "certificate": edge.Fingerprint}
	pages := []testbrowser.Page{strictPage(t, b, edge), strictPage(t, b, edge, "VideoDecoder")}
	first := testmedia.Publish(t, origin, name, loopClip(t, "-c:a copy -c:v libx264 -preset ultrafast -g 15 -s 160x90"))
	addPlayer(t, pages[0], source)
	pages[0].Become(t, player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 3`)
	testproc.Terminate(t, first)
	testmedia.Publish(t, origin, name, loopClip(t, "-c copy"))
	pages[0].Become(t, player+`.videoWidth === 320`)
	pages[1].Evaluate(t, `(({ addSourceBuffer }) => {
		MediaSource.prototype.addSourceBuffer = function (type) { window.buffers = this.sourceBuffers; return addSourceBuffer.call(this, type); };
	})(MediaSource.prototype)`, nil)
	addPlayer(t, pages[1], source)
	pages[1].Become(t, `part("video").buffered.length > 0 && part("video").currentTime > 2`)
	const occupyBuffers = `for (const buffer of window.buffers ?? []) if (!buffer.updating) buffer.remove(0, 0.001); `
	for _, p := range pages {
		p.Become(t, player+`.state === "live" && `+player+`.videoWidth === 320 && `+player+`.seekable.length === 1`)
		p.Evaluate(t, occupyBuffers+player+`.pause(); `+player+`.currentTime = 1`, nil)
		p.Become(t, player+`.videoWidth === 160 && !`+player+`.seeking`)
		p.Evaluate(t, `events.length = 0; `+player+`.play()`, nil)
	}
	for _, p := range pages {
		p.Become(t, player+`.videoWidth === 320 && `+player+`.currentTime > 3`)
		awaitReplayFrames(t, p)
		expect(t, p, `events.filter((type) => ["ended", "error"].includes(type))`, "")
		p.Evaluate(t, player+`.seekToLive()`, nil)
		awaitFrames(t, p)
	}
}

// playLastShow waits until the player offers the last show, and takes the offer.
func playLastShow(t *testing.T, p testbrowser.Page) {
	t.Helper()
	p.Become(t, player+`.state === "offline" && !`+player+`.shadowRoot.getElementById("lastshow").hidden`)
	p.Click(t, "#lastshow")
}

// awaitReplayFrames waits for ten more pictures of a recording.
func awaitReplayFrames(t *testing.T, p testbrowser.Page) {
	t.Helper()
	var shown int
	p.Become(t, player+`.state === "replay"`)
	p.Evaluate(t, player+".stats.frames", &shown)
	p.Become(t, fmt.Sprintf(`%s.stats.frames > %d`, player, shown+10))
}

// TestPlayerFallsBackToHLS: a browser without decoders, and one that reaches no relay, play the playlist in the attribute hls.
func TestPlayerFallsBackToHLS(t *testing.T) {
	t.Parallel()
	b, dir := testbrowser.Shared(t), t.TempDir()
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), "-loglevel", "error", "-stream_loop", "20", "-i", testmedia.Clip(t), "-c", "copy",
		"-hls_playlist_type", "vod", "-hls_segment_type", "fmp4", filepath.Join(dir, "index.m3u8")))
	mux := http.NewServeMux()
	mux.Handle("GET /hls/", http.StripPrefix("/hls/", http.FileServer(http.Dir(dir))))
	site := servePlayer(t, mux) // it takes no WebSocket
	for _, without := range []string{`["VideoDecoder", "MediaSource", "ManagedMediaSource"]`, `[]`} {
		p := b.OpenURL(t, "hls", site)
		p.Evaluate(t, `for (const name of `+without+`) delete globalThis[name]; import("/moqmesh/moq-player.js").then(() => true)`, nil)
		addPlayer(t, p, map[string]any{"src": site + "/cam.hang", "hls": "/hls/index.m3u8"})
		noteEvents(t, p)
		awaitReplayFrames(t, p)
		expect(t, p, `[gaps, `+player+`.mediaTime === null]`, "hls,true")
		expect(t, p, `[`+player+`.stats.transport, `+player+`.videoWidth, part("#seek").hidden]`, "HLS,320,false")
		// Chromium finds no captions in HLS, so the test adds a track as a browser would.
		p.Evaluate(t, `window.native = part("video").addTextTrack("captions", "CC1"); native.addCue(new VTTCue(0, 999, "<i>Hello</i>"))`, nil)
		p.Become(t, player+`.textTracks.length === 1`)
		p.Evaluate(t, player+`.textTracks[0].mode = "showing"`, nil)
		p.Become(t, `native.mode === "showing" && `+player+`.textTracks[0].activeCues[0]?.text === "Hello"`)
		p.Evaluate(t, player+`.currentTime = `+player+`.duration - 0.5`, nil)
		p.Become(t, player+`.ended`)
		p.Click(t, "#resume")
		p.Become(t, player+`.state === "replay" && `+player+`.currentTime < `+player+`.duration / 2`)
	}
}

// servePlayer adds an empty page and the player's modules to mux, and returns the URL at which it serves them.
func servePlayer(t *testing.T, mux *http.ServeMux) string {
	t.Helper()
	mux.Handle("GET /moqmesh/", http.StripPrefix("/moqmesh/", http.FileServerFS(web.Files)))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html><body>") })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}
