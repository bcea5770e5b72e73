//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestFilm publishes pictures and sound as ffmpeg writes them, plays them in a page and records them.
func TestFilm(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	for _, tc := range testmedia.Formats {
		t.Run(tc.Name, func(t *testing.T) {
			name := testproc.Unique("film") + ".hang"
			testmedia.Publish(t, r, name, testmedia.LiveSource(t, tc.Options...))
			r.AwaitAnnounced(t, name)
			p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "without": tc.Without})
			p.Wait(t, "window.film && window.film().frames > 10", nil)
			record(t, r, name)
			p.Wait(t, "window.film().playing && window.film().frames > 40 && window.film().pictures > 20", nil)
			if tc.Without == "" {
				p.Wait(t, "window.film().sounding > 20", nil)
			}
		})
	}
}

// TestSoundAfterAGap: sound keeps its place beside the picture where some of it is missing, also before the decoder's first output.
func TestSoundAfterAGap(t *testing.T) {
	t.Parallel()
	p := testbrowser.Shared(t).Open(t, "gap", nil)
	p.Wait(t, "!!window.gap", nil)
	for _, before := range []int{1, 2, 4, 20} {
		var early float64
		p.Evaluate(t, fmt.Sprintf("window.gap(%d)", before), &early)
		if math.Abs(early) > 10 {
			t.Errorf("with a gap after %d packets, the sound plays %.0f ms too early", before, early)
		}
	}
}

// TestSoundAfterAStall: a page that stood still for a moment does not take its decoder for too slow ever after.
func TestSoundAfterAStall(t *testing.T) {
	t.Parallel()
	p := testbrowser.Shared(t).Open(t, "gap", nil)
	p.Wait(t, "!!window.stall", nil)
	for _, ms := range []int{0, 500, 3000} {
		var played float64
		p.Evaluate(t, fmt.Sprintf("window.stall(%d)", ms), &played)
		if played != 1 {
			t.Errorf("after a stall of %d ms, %.0f %% of the sound is played", ms, 100*played)
		}
	}
}

// TestSoundWithoutAWorker: the page decodes where no worker starts.
func TestSoundWithoutAWorker(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	for _, obstacle := range []string{
		`window.Worker = class extends Worker { constructor(_, options) { super("/js/missing.js", options); } }`,
		`document.head.append(Object.assign(document.createElement("meta"), { httpEquiv: "Content-Security-Policy", content: "worker-src 'none'" }))`,
	} {
		p := b.Open(t, "gap", nil)
		p.Wait(t, "!!window.gap", nil)
		p.Evaluate(t, obstacle+"; window.gap(4).then((early) => { window.placed = Math.abs(early) <= 10; }); true", nil)
		p.Wait(t, "window.placed", nil)
	}
}

// record writes a film to a file and lets ffmpeg judge it.
func record(t *testing.T, r *testrelay.Relay, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "film.mp4")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	subscribe := r.Ours(t, "subscribe", "--name", name, "--media", "--count", "300")
	subscribe.Stdout = file
	p := testproc.Start(t, "recorder", subscribe)
	select {
	case <-p.Exited:
	case <-time.After(testproc.Timeout):
		t.Fatal("300 fragments did not come")
	}
	if out, err := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), "-v", "error", "-i", path, "-f", "null", "-").CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("ffmpeg finds faults in what was recorded: %v\n%s", err, out)
	}
	var probed struct {
		Packets []struct {
			Type  string `json:"codec_type"`
			Flags string
			DTS   int64
		}
	}
	if err := json.Unmarshal(testproc.Run(t, "ffprobe", exec.Command(testproc.Tool(t, "ffprobe"), "-v", "error", "-show_packets", "-of", "json", path)), &probed); err != nil {
		t.Fatal(err)
	}
	kinds, last := make(map[string]int), make(map[string]int64)
	for _, p := range probed.Packets {
		if before, ok := last[p.Type]; ok && p.DTS <= before {
			t.Errorf("%s: DTS %d follows %d", p.Type, p.DTS, before)
		}
		last[p.Type] = p.DTS
		if kinds[p.Type]++; p.Type == "video" && kinds[p.Type] == 1 && !strings.HasPrefix(p.Flags, "K") {
			t.Error("the recording does not begin with a key frame")
		}
	}
	if kinds["video"] < 50 || kinds["audio"] < 50 {
		t.Errorf("recorded packets: %v", kinds)
	}
}
