//go:build timing

package timing

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestStillPicture plays video without audio that sends nothing for 5 s of every 8, as slides do. The viewer stays live, in one
// session and on the rendition that it chose.
func TestStillPicture(t *testing.T) {
	p := watchWorker(t, "-an -vf select=lt(mod(t\\,8)\\,3) -vsync vfr -bf 0")
	p.Evaluate(t, `{
		const { WebTransport } = window;
		window.WebTransport = function (...args) { seen.add("another session"); return new WebTransport(...args); };
		window.began = performance.now();
	}`, nil)
	p.Wait(t, "performance.now() - began > 11_000", nil) // that includes most of a pause
	expectSeen(t, p, "live 72 ")
}

// TestLateWorker has a worker encode at half the speed of its source. The viewer's line is wide, and is not blamed.
func TestLateWorker(t *testing.T) {
	testtool.LongOnly(t)
	p := watchWorker(t, "-c:a aac", "--ffmpeg-filter", "realtime=speed=0.5")
	p.Evaluate(t, "window.began = performance.now()", nil)
	p.Wait(t, "performance.now() - began > 15_000", nil)
	expectSeen(t, p, "live 72 ")
	p.Evaluate(t, `player.style.width = "100px", choose("Automatic")`, nil)
	p.Wait(t, "player.stats.quality === 180", nil) // although the worker's rendition would fill the player
	expectSeen(t, p, "live 72 ", "live 180 ")
}

// watchWorker publishes a source with some options of ffmpeg, and opens a page that has chosen a worker's rendition of it.
// From then on the page collects the states, heights and notes of the player in the set "seen".
func watchWorker(t *testing.T, source string, worker ...string) testbrowser.Page {
	t.Helper()
	r := testrelay.Start(t, testrelay.Config{More: "[cluster]\ninternal_peers = [\"127.0.0.1\"]\n"})
	testmedia.StartTranscoder(t, r, append(worker, "--ladder", "72p:50k")...)
	ffmpeg, clip, name := testproc.Tool(t, "ffmpeg"), filepath.Join(t.TempDir(), "clip.mp4"), testproc.Unique("worker")+".hang"
	const encode = "-v error -f lavfi -i testsrc2=s=320x180:r=15:d=60 -f lavfi -i sine=d=60 -g 30 -pix_fmt yuv420p -b:v 300k -c:v libx264 -preset ultrafast "
	testproc.Run(t, "ffmpeg", exec.Command(ffmpeg, append(strings.Fields(encode+source), clip)...))
	b := testbrowser.Shared(t)
	const send = "-c copy -f mpegts -pes_payload_size 0 -muxdelay 0 -flush_packets 1 -"
	testmedia.Publish(t, r, name, exec.Command(ffmpeg, append([]string{"-v", "error", "-re", "-i", clip}, strings.Fields(send)...)...))
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	p.Wait(t, `window.film && window.film().frames > 0`, nil)
	p.Evaluate(t, `{
		window.player = document.querySelector("moq-player");
		const menu = player.shadowRoot.getElementById("quality");
		window.offered = (text) => [...menu.options].findIndex((option) => option.text === text);
		window.choose = (text) => { menu.selectedIndex = offered(text); menu.dispatchEvent(new Event("change")); };
	}`, nil)
	p.Wait(t, `offered("72p") >= 0`, nil)
	if !strings.Contains(source, "-an") { // by way of audio alone, or the source would play on until the rendition has caught up
		p.Evaluate(t, `choose("Audio only")`, nil)
		p.Wait(t, "player.stats.quality === 0", nil)
	}
	p.Evaluate(t, `choose("72p")`, nil)
	p.Wait(t, `player.state === "live" && player.videoHeight === 72 && player.stats.quality === 72`, nil)
	p.Evaluate(t, `{
		window.seen = new Set();
		setInterval(() => seen.add([player.state, player.stats.quality, player.shadowRoot.getElementById("note").textContent].join(" ")), 50);
	}`, nil)
	return p
}

func expectSeen(t *testing.T, p testbrowser.Page, want ...string) {
	t.Helper()
	var got []string
	p.Wait(t, fmt.Sprintf("seen.size >= %d && [...seen]", len(want)), &got)
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		t.Errorf("state, height and note were %q, want %q", got, want)
	}
}
