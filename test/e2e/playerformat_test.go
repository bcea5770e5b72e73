//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerFollowsTheFormat: with WebCodecs and with MSE, the player decodes a track whose parameter sets change, in the aspect
// ratio that only the container has, and names the languages.
func TestPlayerFollowsTheFormat(t *testing.T) {
	t.Parallel()
	b, r, name, dir := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("format")+".hang", t.TempDir()
	const x264 = " -c:v libx264 -bf 0 -colorspace smpte170m -color_primaries bt709 -color_trc bt709 "
	for _, args := range []string{
		"-f lavfi -i color=red:s=64x48:d=1 -f lavfi -i color=blue:s=64x48:d=1 -map 0" + x264 + "-crf 34 a.h264 -map 1" + x264 + "-crf 20 -refs 1 -coder 0 b.h264",
		"-i concat:a.h264|b.h264 -f lavfi -i sine=d=2 -map 0 -map 1 -map 1 -c:v copy -aspect 2:1 -metadata:s:a:0 language=eng -metadata:s:a:1 language=spa in.mp4",
	} {
		cmd := exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error "+args)...)
		cmd.Dir = dir
		testproc.Run(t, "ffmpeg", cmd)
	}
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", name, "--media", "--loop", filepath.Join(dir, "in.mp4")))
	const root = `document.querySelector("moq-player").shadowRoot`
	const shows = `(() => {
		const probe = new OffscreenCanvas(1, 1).getContext("2d");
		probe.drawImage(` + root + `.querySelector("canvas:not([hidden]), video:not([hidden])"), 0, 0, 1, 1);
		return probe.getImageData(0, 0, 1, 1).data.slice(0, 3).every((v, i) => i === %d ? v > 240 : v < 15);
	})()`
	for engine, without := range map[string]string{"WebCodecs": "", "MSE": "VideoDecoder,AudioDecoder"} {
		t.Run(engine, func(t *testing.T) {
			p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "without": without})
			p.Wait(t, "window.sizes?.at(-1) === '96x48'", nil)
			for _, channel := range []int{0, 2, 0} {
				p.Wait(t, fmt.Sprintf(shows, channel), nil)
			}
			p.Wait(t, "[..."+root+`.querySelectorAll("#audio option")].map((o) => o.text).join() === "English,español"`, nil)
			if log := p.Console(t); strings.Contains(log, "picture:") {
				t.Errorf("a decoder failed:\n%s", log)
			}
		})
	}
}
