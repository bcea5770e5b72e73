//go:build interop && long

package interop

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestHLSTranscoded: of a source with Opus and B-frames, hls.js plays AAC, switches to a transcoded rendition, shows
// its captions, and goes on when the worker is killed. ffmpeg, Shaka Player and Chromium play the playlist too.
func TestHLSTranscoded(t *testing.T) {
	b, r := testbrowser.Shared(t), hlsRelay(t)
	first := testmedia.StartTranscoder(t, r, "--cost", "1")
	standby := testmedia.StartTranscoder(t, r, "--cost", "1000")
	url := startService(t, "moqmesh-hls", r, "--auth-public", "**").url + "/cam.hang/index.m3u8"
	testmedia.Publish(t, r, "cam.hang", withOpus(t))
	awaitPlaylist(t, url)
	if n := first.Figure("encoders"); n != 0 {
		t.Errorf("index.m3u8 has started %d encoders", n)
	}
	p := b.Open(t, "hlsjs", map[string]string{"url": url, "rate": "1.5"})
	awaitHLS(t, p, `s.frames > 150 && s.height === 360 && s.audioBytes > 20000 && hls.levels.every((l) => l.audioCodec === "mp4a.40.2")`)

	// ffmpeg and Chromium start three segments back, where the source stands in. Chromium takes the lowest rendition.
	// A rendition's first playlist is held for up to 3 s, so ffmpeg's video can begin up to four segments after its audio.
	decodeHLS(t, url, 100, "-map", "0:p:1:v", "-map", "0:a:0", "-t", "8")
	p.Evaluate(t, `window.own = Object.assign(document.createElement("video"), { muted: true, autoplay: true, src: hls.url }); document.body.append(own)`, nil)
	p.Evaluate(t, `hls.loadLevel = 1`, nil)
	before := awaitHLS(t, p, "s.height === 240")
	first.Kill()
	after := awaitHLS(t, p, fmt.Sprintf("s.frames > %d && s.audioBytes > %d && s.height === 240", before.Frames+200, before.AudioBytes+50_000))
	t.Logf("at the kill %+v, later %+v", before, after)
	if n := standby.Figure("encoders"); n < 2 {
		t.Errorf("the standby runs %d encoders, want video and audio", n)
	}

	// With parts, hls.js 1.7 resets its caption parser in mid-caption (TimelineController.onFragLoading).
	p.Evaluate(t, `hls.lowLatencyMode = false; window.cc = [...hls.media.textTracks].find((t) => t.label === "CC1")`, nil)
	for _, text := range testmedia.Captions["CC1"][:2] {
		awaitHLS(t, p, fmt.Sprintf(`s.height === 240 && [...cc.cues].some((c) => c.text === %q && c.startTime > %f)`, text, after.Time))
	}
	var failure string
	p.Wait(t, "own.error || own.getVideoPlaybackQuality().totalVideoFrames > 400", nil)
	if p.Evaluate(t, `own.error ? own.error.code + " " + own.error.message : ""`, &failure); failure != "" {
		t.Errorf("Chromium's player: error %s", failure)
	}
	awaitHLS(t, b.Open(t, "shakahls", map[string]string{"url": url}), "s.frames > 100 && s.audioBytes > 20000")
}

// TestHLSWithoutAWorker: with the same index.m3u8, Chromium's own player keeps to the worker's AAC, since it would fail at
// a change of codec. hls.js and Shaka Player play that too, and turn to the source's Opus when no worker is left.
func TestHLSWithoutAWorker(t *testing.T) {
	for name, ladder := range map[string]string{"one video": "720p:2500k", "two videos": "144p:150k"} {
		t.Run(name, func(t *testing.T) {
			b, r := testbrowser.Shared(t), hlsRelay(t)
			worker := testmedia.StartTranscoder(t, r, "--ladder", ladder)
			url := startService(t, "moqmesh-hls", r, "--auth-public", "**").url + "/cam.hang/index.m3u8"
			testmedia.Publish(t, r, "cam.hang", withOpus(t))
			awaitPlaylist(t, url)
			p := b.Open(t, "hlsjs", map[string]string{"url": url})
			awaitHLS(t, p, `s.audioBytes > 20000 && hls.levels.every((l) => l.audioCodec === "mp4a.40.2")`)
			p.Evaluate(t, `hls.loadLevel = hls.levels.length - 1`, nil)
			playResized(t, p)
			shaka := b.Open(t, "shakahls", map[string]string{"url": url})
			const shakaCodec = "player.getVariantTracks().find((v) => v.active)?.audioCodec"
			awaitHLS(t, shaka, "s.audioBytes > 20000 && "+shakaCodec+` === "mp4a.40.2"`)

			worker.Kill()
			expectAudio(t, p, `hls.levels.every((l) => l.audioCodec === "opus")`, 200)
			// Shaka Player changes for good when the playlist fails, and tries that again 30 s later. Before, it can report
			// the 404 of a preload hint as critical, and goes on.
			expectAudio(t, shaka, shakaCodec+` === "opus" && state().errors.some((e) => e.includes("aac/media.m3u8"))`, 900)
			awaitHLS(t, p, "true")
		})
	}
}

// playResized has Chromium's own player choose among the variants that hls.js plays in a page: in a window that none
// fits, in one that all fit, and in the first again.
func playResized(t *testing.T, p testbrowser.Page) {
	t.Helper()
	p.Evaluate(t, `window.own = Object.assign(document.createElement("video"), { muted: true, autoplay: true, src: hls.url }); document.body.append(own)`, nil)
	for _, height := range []int{36, 540, 36} {
		p.Evaluate(t, fmt.Sprintf(`own.height = %d; own.width = 2 * own.height; window.heard = own.webkitAudioDecodedByteCount`, height), nil)
		p.Wait(t, "own.error || own.webkitAudioDecodedByteCount > heard + 60000", nil)
		var failure string
		if p.Evaluate(t, `own.error ? own.error.code + " " + own.error.message : ""`, &failure); failure != "" {
			t.Fatalf("Chromium's player, %d pixels high: error %s", height, failure)
		}
	}
	p.Evaluate(t, `own.removeAttribute("src"); own.load()`, nil)
}

// expectAudio waits until a player has changed its audio, and then demands that it plays so many more frames with sound.
// The silence that it has buffered takes a few bytes a frame.
func expectAudio(t *testing.T, p testbrowser.Page, changed string, frames int) {
	t.Helper()
	var before, after hlsState
	p.Wait(t, changed, nil)
	p.Evaluate(t, "state()", &before)
	p.Wait(t, fmt.Sprintf("%s && state().frames > %d && state().audioBytes > %d", changed, before.Frames+frames, before.AudioBytes+200*frames), nil)
	p.Evaluate(t, "state()", &after)
	t.Logf("%d frames with %d bytes of audio", after.Frames-before.Frames, after.AudioBytes-before.AudioBytes)
}

// withOpus returns the command of an endless source with captions, B-frames and Opus.
func withOpus(t *testing.T) *exec.Cmd {
	return exec.Command(testproc.Tool(t, "ffmpeg"), "-v", "error", "-re", "-stream_loop", "-1", "-i", testmedia.CaptionedClip(t),
		"-f", "lavfi", "-i", "sine=r=48000", "-map", "0:v", "-map", "1", "-c:v", "copy", "-c:a", "libopus", "-pes_payload_size", "0", "-f", "mpegts", "-")
}
