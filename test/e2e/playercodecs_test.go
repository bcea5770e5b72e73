//go:build e2e

package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerPlaysWhateverIsSent: Chromium without a GPU has neither H.265 nor AC-3, but it has G.711. The player stays with
// WebCodecs, since Media Source Extensions lack the same codecs and have more latency.
func TestPlayerPlaysWhateverIsSent(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{More: "[cluster]\ninternal_peers = [\"127.0.0.1\"]\n"})
	const video = " -pix_fmt yuv420p -g 10 -bf 0 -b:v 30k -preset ultrafast "
	encoder := exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error -f lavfi -i testsrc2=s=128x96:r=10:d=4 -f lavfi -i sine=r=48000:d=4"+
		" -c:v libx265 -x265-params log-level=none"+video+"-c:a ac3 hevc.ts"+
		" -c:v libx264"+video+"-c:a pcm_alaw -ar 8000 -movflags empty_moov -frag_duration 100000 g711.mov"+
		" -c:v libx264"+video+"-c:a ac3 ac3.ts")...)
	encoder.Dir = t.TempDir()
	testproc.Run(t, "ffmpeg", encoder)
	open := func(t *testing.T, file string) testbrowser.Page {
		name := file + ".hang"
		testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", name, "--media", "--loop", filepath.Join(encoder.Dir, file)))
		return b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	}
	const parts = `document.querySelector("moq-player").shadowRoot`

	t.Run("G.711 without a worker", func(t *testing.T) { awaitVideoAndAudio(t, open(t, "g711.mov")) })
	t.Run("AC-3 without a worker", func(t *testing.T) {
		p := open(t, "ac3.ts")
		p.Wait(t, `window.film?.().pictures > 5 && `+parts+`.textContent.includes("cannot play the audio (ac-3)")`, nil)
		expect(t, p, parts+`.querySelector("canvas").hidden`, "false")

		p.Evaluate(t, player+`.hidden = true`, nil) // then nothing arrives, which is no stall
		p.Wait(t, player+`.stats.hidden && `+player+`.stats.bitrate === 0 && !`+player+`.stats.playing`, nil)
		expect(t, p, player+`.state`, "live")
	})
	t.Run("H.265 and AC-3 with a worker that comes later", func(t *testing.T) {
		p := open(t, "hevc.ts")
		p.Wait(t, `document.querySelector("moq-player")?.state === "unsupported"`, nil)
		testmedia.StartTranscoder(t, r)
		awaitVideoAndAudio(t, p)
		expect(t, p, `window.sizes.at(-1)`, "128x96")
	})
}
