//go:build timing && long

package timing

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// passage is what the page "film" knows of its pictures since it was last asked. Times are in milliseconds.
type passage struct {
	Pause  float64   // the longest time without a new picture on the screen
	Stamps []float64 // decode order, as they reached the player's engine
}

// after returns the passage from now until the player has shown 90 more pictures.
func after(t *testing.T, p testbrowser.Page, fault func()) (got passage) {
	t.Helper()
	p.Wait(t, "window.film && window.film().frames > 60", nil)
	p.Evaluate(t, "window.passage(), window.mark = window.film().frames", nil)
	fault()
	p.Wait(t, "window.film().frames > window.mark + 90", nil)
	p.Evaluate(t, "window.passage()", &got)
	t.Logf("the picture stood still for %.0f ms", got.Pause)
	return got
}

// TestPlayerLeavesADeadRelay: the publisher is at two relays, and the player knows both, each 20 ms away.
func TestPlayerLeavesADeadRelay(t *testing.T) {
	b, name := testbrowser.Shared(t), testproc.Unique("cam")+".hang"
	var urls, fronts, hashes []string
	relays := make(map[string]*testrelay.Relay)
	for range 2 {
		r := testrelay.Start(t, testrelay.Config{})
		link := testrelay.NewProxy(t, r.Addr)
		link.Reshape(netpath.Shape{Delay: 20 * time.Millisecond})
		front := "https://" + link.Addr() + "/"
		urls, fronts, hashes, relays[front] = append(urls, r.URL("moqt")), append(fronts, front), append(hashes, r.Fingerprint), r
	}
	publish := exec.Command(testproc.Program(t, "moqmesh"), "publish", urls[0], urls[1], "--tls-insecure", "--name", name, "--media")
	testmedia.PipeInto(t, publish, testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	p := b.Open(t, "film", map[string]string{"src": fronts[0] + name, "also": fronts[1], "certificate": strings.Join(hashes, ","), "passage": "1"})
	got := after(t, p, func() {
		var used string
		p.Evaluate(t, "window.film().relay", &used)
		relays[used].Process.Signal(syscall.SIGKILL)
	})
	if got.Pause > 1500 {
		t.Error("want 1500 ms at most")
	}
	const reordered = 6 // B-frames at both ends
	stamps := slices.Sorted(slices.Values(got.Stamps))
	for i := reordered; i < len(stamps)-reordered; i++ {
		if step := stamps[i] - stamps[i-1]; step < 30 || step > 37 {
			t.Errorf("the picture at %.0f ms follows that at %.0f", stamps[i], stamps[i-1])
		}
	}
}

// TestStandbyForPlayerAndRecording: both go on when the publisher is stopped or killed, with a standby that began later.
func TestStandbyForPlayerAndRecording(t *testing.T) {
	b, source := testbrowser.Shared(t), testmedia.LoopedSource(t)
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			r, name := testrelay.Start(t, testrelay.Config{}), testproc.Unique("cam")+".hang"
			publisher := testmedia.Publish(t, r, name, source("-f", "mpegts", "-"))
			recorder, path := testproc.ToFile(t, "recorder", r.Ours(t, "subscribe", "--name", name, "--media"))
			began := time.Now()
			p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "passage": "1"})
			after(t, p, func() {})
			testmedia.PipeInto(t, r.Ours(t, "publish", "--name", name, "--media", "--cost", "1000"), source("-f", "mpegts", "-"))
			after(t, p, func() {})
			if got := after(t, p, func() { publisher.Signal(signal) }); got.Pause > 2000 {
				t.Error("want 2000 ms at most")
			}
			testproc.Terminate(t, recorder)
			checkRecording(t, path, time.Since(began))
		})
	}
}

// checkRecording wants pictures without a jump, for about as long as the recording has run.
func checkRecording(t *testing.T, path string, ran time.Duration) {
	t.Helper()
	var probed struct {
		Packets []struct {
			DTS float64 `json:"dts_time,string"`
		}
	}
	out := testproc.Run(t, "ffprobe", exec.Command(testproc.Tool(t, "ffprobe"), "-v", "error", "-select_streams", "v", "-show_packets", "-of", "json", path))
	if err := json.Unmarshal(out, &probed); err != nil || len(probed.Packets) == 0 {
		t.Fatalf("no packets: %v", err)
	}
	for i, p := range probed.Packets[1:] {
		if step := p.DTS - probed.Packets[i].DTS; step <= 0 || step > 0.5 {
			t.Errorf("DTS %.3f follows %.3f", p.DTS, probed.Packets[i].DTS)
		}
	}
	if length := probed.Packets[len(probed.Packets)-1].DTS; length < ran.Seconds()-2 || length > ran.Seconds()+2 {
		t.Errorf("%.1f s were recorded in %v", length, ran)
	}
	decode := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), "-v", "error", "-i", path, "-f", "null", "-")
	if out, err := decode.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("ffmpeg finds faults in %s: %v\n%s", filepath.Base(path), err, out)
	}
}
