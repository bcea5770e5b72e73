//go:build timing

package timing

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestEncodersReturn plays encoders over RTMP and SRT side by side. They are killed, come back, and finish.
func TestEncodersReturn(t *testing.T) {
	b, r, source := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testmedia.LoopedSource(t)
	rtmp, srt := testproc.FreeAddr(t), testproc.FreeAddr(t)
	testmedia.StartIngest(t, r, "--rtmp", rtmp, "--srt", srt)
	outputs := map[string][]string{ // by broadcast
		"rtmp.hang": {"-f", "flv", "rtmp://" + rtmp + "/live/rtmp.hang"},
		"srt.hang":  {"-f", "mpegts", "srt://" + srt + "?pkt_size=1316&streamid=publish:srt.hang"},
	}
	encoders, pages, times := make(map[string]*testproc.Process), make(map[string]testbrowser.Page), make(map[string]func() [][]float64)
	for name, output := range outputs {
		encoders[name] = testproc.Start(t, "encoder", source(output...))
		r.AwaitAnnounced(t, name)
		pages[name] = b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	}
	for name, p := range pages {
		p.Wait(t, "window.film && window.film().pictures > 5 && window.film().sounding > 0", nil)
		for _, track := range []string{"video", "audio"} {
			times[name+" "+track] = testmedia.GroupTimes(t, r, name, track)
		}
	}
	testmedia.ExpectComplete(t, pages)

	for _, e := range encoders {
		e.Signal(syscall.SIGKILL)
	}
	release := make(map[string]func())
	for name, output := range outputs {
		encoders[name], release[name] = holdEncoder(t, source(output...))
	}
	time.Sleep(5 * time.Second) // the outage
	for name, p := range pages {
		p.Evaluate(t, "window.before = window.film()", nil)
		release[name]()
		began := time.Now()
		p.Wait(t, "window.film().frames > window.before.frames", nil)
		took := float64(time.Since(began).Milliseconds())
		if t.Logf("%s continues %.0f ms after ffmpeg has begun its work", name, took); took > 1000 {
			t.Errorf("%s continues too late", name)
		}
	}
	for name, p := range pages {
		p.Wait(t, "window.film().frames > window.before.frames + 30 && window.film().sounding > window.before.sounding", nil)
		encoders[name].Signal(syscall.SIGINT)
		testmedia.AwaitGone(t, r, name, ingest.ReconnectWindow-2*time.Second) // it has finished, so the ingest does not wait for it
	}
	for track, list := range times {
		groups, gap := list(), 0.0
		for i := 1; i < len(groups); i++ {
			if first, last := slices.Min(groups[i]), slices.Max(groups[i-1]); first <= last {
				t.Errorf("%s: PTS falls from %.3f to %.3f", track, last, first)
			}
			gap = max(gap, groups[i][0]-groups[i-1][0])
		}
		if gap < 4 {
			t.Errorf("%s: groups are %.3f s apart at most, want the outage within one subscription", track, gap)
		}
	}
}

// holdEncoder starts ffmpeg, and keeps it from opening its input and output until release. Loading its libraries takes half a second,
// and several on a busy machine. That time is over when release returns.
func holdEncoder(t *testing.T, ffmpeg *exec.Cmd) (encoder *testproc.Process, release func()) {
	t.Helper()
	fifo := filepath.Join(t.TempDir(), "progress")
	testproc.Run(t, "mkfifo", exec.Command(testproc.Tool(t, "mkfifo"), fifo))
	ffmpeg.Args = slices.Insert(ffmpeg.Args, 1, "-progress", fifo) // ffmpeg opens this first, which blocks until there is a reader
	encoder = testproc.Start(t, "encoder, again", ffmpeg)
	return encoder, func() {
		t.Helper()
		openedc := make(chan error, 1)
		go func() {
			progress, err := os.Open(fifo)
			if openedc <- err; err == nil {
				_, _ = io.Copy(io.Discard, progress) // it ends with ffmpeg
				_ = progress.Close()
			}
		}()
		select {
		case err := <-openedc:
			if err != nil {
				t.Fatal(err)
			}
		case <-encoder.Exited:
			t.Fatalf("ffmpeg has exited before its work: %v", encoder.Err)
		}
	}
}

// TestWHIPEndsAtOnce: the ingest does not wait for a publisher that has deleted its session.
func TestWHIPEndsAtOnce(t *testing.T) {
	b, r, whip := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.FreeAddr(t)
	testmedia.StartIngest(t, r, "--whip", whip)
	camera := b.Open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/cam.hang", "token": ""})
	r.AwaitAnnounced(t, "cam.hang")
	camera.Wait(t, "window.whip !== undefined", nil) // the ingest can announce before the page has read its answer
	camera.Evaluate(t, "window.whip.stop()", nil)
	testmedia.AwaitGone(t, r, "cam.hang", ingest.ReconnectWindow-2*time.Second)
}
