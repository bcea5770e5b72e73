package interop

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
)

// film is a source with pictures and sound that ffmpeg plays in real time: 30 pictures a second, with B-frames.
func film(t *testing.T, format ...string) *exec.Cmd {
	t.Helper()
	args := []string{"-loglevel", "error", "-re", "-f", "lavfi", "-i", "testsrc2=size=640x360:rate=30", "-f", "lavfi", "-i", "sine=frequency=440:sample_rate=48000",
		"-c:v", "libx264", "-preset", "veryfast", "-g", "60", "-bf", "2", "-pix_fmt", "yuv420p", "-c:a", "aac", "-ac", "2"}
	return exec.Command(tool(t, "ffmpeg"), append(append(args, format...), "-")...)
}

// publishFilm pipes what a command writes into "moqmesh publish --media".
func publishFilm(t *testing.T, r *relay, name string, source *exec.Cmd) *process {
	t.Helper()
	return pipeInto(t, r.ours(t, "publish", "--name", name, "--media"), source)
}

// pipeInto starts a publisher that reads what source writes.
func pipeInto(t *testing.T, publish, source *exec.Cmd) *process {
	t.Helper()
	out, in := filmPipe(t)
	defer out.Close()
	defer in.Close()
	source.Stdout, publish.Stdin = in, out
	p := start(t, "publisher", publish)
	start(t, "ffmpeg", source)
	return p
}

// shown is what the page film.js says.
type shown struct {
	Latency, Behind                   float64
	Frames, Pictures, Sounding, Quiet int
	Playing, Sound                    bool
	Relay, State                      string
}

// TestFilm publishes pictures and sound as ffmpeg writes them, plays them in a page and records them.
func TestFilm(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	r := startRelay(t, relayConfig{})
	for _, tc := range []struct {
		name, without string
		format        []string
	}{
		{"MP4", "", []string{"-f", "mp4", "-movflags", "empty_moov+default_base_moof", "-frag_duration", "1"}},
		{"MPEG-TS", "", []string{"-f", "mpegts"}},
		{"a browser without WebCodecs", "VideoDecoder,AudioDecoder", []string{"-f", "mpegts"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			name := unique("film") + ".hang"
			publishFilm(t, r, name, film(t, tc.format...))
			r.awaitAnnounced(t, name)
			p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint, "without": tc.without})
			p.wait(t, "window.film && window.film().frames > 10", nil)
			record(t, r, name)
			p.wait(t, "window.film().playing && window.film().frames > 40 && window.film().pictures > 20", nil)
			if tc.without == "" {
				p.wait(t, "window.film().sounding > 20", nil)
			}
		})
	}
}

// TestSoundAfterAGap: sound keeps its place beside the picture where some of it is missing, also before the decoder's first output.
func TestSoundAfterAGap(t *testing.T) {
	t.Parallel()
	p := startBrowser(t).open(t, "gap", nil)
	p.wait(t, "!!window.gap", nil)
	for _, before := range []int{1, 2, 4, 20} {
		var early float64
		p.evaluate(t, fmt.Sprintf("window.gap(%d)", before), &early)
		if math.Abs(early) > 10 {
			t.Errorf("with a gap after %d packets, the sound plays %.0f ms too early", before, early)
		}
	}
}

// TestSoundAfterAStall: a page that stood still for a moment does not take its decoder for too slow ever after.
func TestSoundAfterAStall(t *testing.T) {
	t.Parallel()
	p := startBrowser(t).open(t, "gap", nil)
	p.wait(t, "!!window.stall", nil)
	for _, ms := range []int{0, 500, 3000} {
		var played float64
		p.evaluate(t, fmt.Sprintf("window.stall(%d)", ms), &played)
		if played != 1 {
			t.Errorf("after a stall of %d ms, %.0f %% of the sound is played", ms, 100*played)
		}
	}
}

// TestSoundOnABusyPage: the decoder does not wait for the page's main thread between two packets, whichever origin the player
// comes from.
func TestSoundOnABusyPage(t *testing.T) {
	b := startBrowser(t)
	p := b.open(t, "gap", nil)
	origin := site(t, "gap")
	for _, site := range []string{origin, strings.Replace(origin, "127.0.0.1", "localhost", 1)} {
		var tasks int
		p.evaluate(t, fmt.Sprintf("import(%q).then(() => window.busy())", site+"/js/gap.js"), &tasks)
		if t.Logf("from %s: decoded within %d tasks", site, tasks); tasks > 20 {
			t.Errorf("2 s of sound are decoded within %d tasks of 100 ms, want 20 at most", tasks)
		}
	}
}

// TestSoundWithoutAWorker: the page decodes where no worker starts.
func TestSoundWithoutAWorker(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	for _, obstacle := range []string{
		`window.Worker = class extends Worker { constructor(_, options) { super("/js/missing.js", options); } }`,
		`document.head.append(Object.assign(document.createElement("meta"), { httpEquiv: "Content-Security-Policy", content: "worker-src 'none'" }))`,
	} {
		p := b.open(t, "gap", nil)
		p.wait(t, "!!window.gap", nil)
		p.evaluate(t, obstacle+"; window.gap(4).then((early) => { window.placed = Math.abs(early) <= 10; }); true", nil)
		p.wait(t, "window.placed", nil)
	}
}

// record writes a film to a file and lets ffmpeg judge it.
func record(t *testing.T, r *relay, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "film.mp4")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	subscribe := r.ours(t, "subscribe", "--name", name, "--media", "--count", "300")
	subscribe.Stdout = file
	p := start(t, "recorder", subscribe)
	select {
	case <-p.exited:
	case <-time.After(timeout):
		t.Fatal("300 fragments did not come")
	}
	if out, err := exec.CommandContext(t.Context(), tool(t, "ffmpeg"), "-v", "error", "-i", path, "-f", "null", "-").CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("ffmpeg finds faults in what was recorded: %v\n%s", err, out)
	}
	var probed struct {
		Packets []struct {
			Type  string `json:"codec_type"`
			Flags string
			DTS   int64
		}
	}
	if err := json.Unmarshal(run(t, "ffprobe", exec.Command(tool(t, "ffprobe"), "-v", "error", "-show_packets", "-of", "json", path)), &probed); err != nil {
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
