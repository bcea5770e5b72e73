//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestIngest publishes as encoders do, with a token, and plays that in a page.
func TestIngest(t *testing.T) {
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key.jwk")
	testproc.Run(t, "generate", exec.Command(testproc.Program(t, "moqmesh"), "token", "generate", "--out", key))
	token := strings.TrimSpace(string(testproc.Run(t, "sign", exec.Command(testproc.Program(t, "moqmesh"), "token", "sign", "--key", key, "--publish", "**", "--expires", "1h"))))
	withKey := testrelay.Kinds["ours"]
	withKey.Config = func(c testrelay.Config) string {
		return strings.Replace(testrelay.NewerConfig(c), "[auth]\n", fmt.Sprintf("[auth]\nkey = %q\n", key), 1)
	}
	b, r, source := testbrowser.Shared(t), testrelay.StartKind(t, withKey, testrelay.Config{}), testmedia.LoopedSource(t)
	rtmp, srt, whip := testproc.FreeAddr(t), testproc.FreeAddr(t), testproc.FreeAddr(t)
	in := testmedia.StartIngest(t, r, "--rtmp", rtmp, "--srt", srt, "--whip", whip, "--srt-passphrase", "the-right-one")
	overSRT := func(options string) []string {
		return []string{"-f", "mpegts", "srt://" + srt + "?pkt_size=1316&streamid=publish:srt.hang:" + token + options}
	}
	t.Run("WHIP", func(t *testing.T) { publishCamera(t, b, r, whip) })
	t.Run("WHIP simulcast", func(t *testing.T) { publishSimulcast(t, b, r, whip) })
	t.Run("SRT without the passphrase", func(t *testing.T) {
		for options, reason := range map[string]string{"&passphrase=the-wrong-one": "wrong passphrase", "": "does not encrypt"} {
			if p := testproc.Start(t, "encoder", source(overSRT(options)...)); p.Wait(testproc.Timeout) == nil || p.Running() {
				t.Errorf("%s: the encoder is not refused", reason)
			}
			in.AwaitLog(t, reason)
		}
		testmedia.AwaitGone(t, r, "srt.hang", 0)
	})
	for name, output := range map[string][]string{
		"rtmp.hang": {"-f", "flv", "rtmp://" + rtmp + "/live/rtmp.hang?token=" + token},
		"srt.hang":  overSRT("&passphrase=the-right-one"),
	} {
		t.Run(name, func(t *testing.T) {
			encoder := testproc.Start(t, "encoder", source(output...))
			r.AwaitAnnounced(t, name)
			testmedia.ExpectPlayback(t, b, r, name)
			encoder.Signal(syscall.SIGINT)
			testmedia.AwaitGone(t, r, name, testproc.Timeout)
		})
	}
	t.Run("a codec that the browser lacks", func(t *testing.T) {
		testproc.Start(t, "encoder", testmedia.Encoder(t, "60", append([]string{"-c:v", "libx265", "-tune", "zerolatency"}, overSRT("&passphrase=the-right-one")...)...))
		r.AwaitAnnounced(t, "srt.hang")
		p := b.Open(t, "film", map[string]string{"src": r.URL("https") + "srt.hang", "certificate": r.Fingerprint})
		p.Wait(t, `window.film && /cannot play the video .hvc1\./.test(window.film().state)`, nil)
	})
	if log, err := os.ReadFile(in.LogPath); err != nil || strings.Contains(string(log), token) {
		t.Errorf("the token is in the log, or %v", err)
	}
}

// publishSimulcast sends a browser's camera in two layers, and expects a rendition of each that ffmpeg can decode.
func publishSimulcast(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay, whip string) {
	name := testproc.Unique("layers") + ".hang"
	b.Open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/" + name, "token": "", "simulcast": "yes"})
	r.AwaitAnnounced(t, name)
	_, catalogs := testproc.ToFile(t, "subscriber", r.Ours(t, "subscribe", "--name", name, "--track", "catalog.json"))
	testproc.Eventually(t, "the catalog has both layers", func() error {
		if all, _ := os.ReadFile(catalogs); !strings.Contains(string(all), `"video2"`) {
			return testproc.ErrNotYet
		}
		return nil
	})
	_, path := testproc.ToFile(t, "recorder", r.Ours(t, "subscribe", "--name", name, "--media"))
	testproc.Eventually(t, "both are recorded", func() error {
		out, err := exec.CommandContext(t.Context(), testproc.Tool(t, "ffprobe"), "-v", "error", "-select_streams", "v", "-show_entries", "frame=width", "-of", "default=nw=1:nk=1", path).Output()
		if widths := slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))); err == nil && !slices.Equal(widths, []string{"320", "640"}) {
			return fmt.Errorf("%w: frames of the widths %v", testproc.ErrNotYet, widths)
		}
		return err
	})
}

// publishCamera sends a browser's camera by WHIP, and plays it in another page until the first ends its session.
func publishCamera(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay, whip string) {
	name := testproc.Unique("camera") + ".hang"
	camera := b.Open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/" + name, "token": ""})
	camera.Wait(t, "window.whip && window.whip.state() === 'connected'", nil)
	r.AwaitAnnounced(t, name)
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	p.Wait(t, "window.film && window.film().frames > 60 && window.film().sounding > 10", nil)
	recorder, path := testproc.ToFile(t, "recorder", r.Ours(t, "subscribe", "--name", name, "--media"))
	testproc.Eventually(t, "H.264 and Opus are recorded", func() error {
		got, err := testmedia.Probe(t, path)
		if err == nil && (got.Video != "h264" || got.Audio != "opus" || got.Packets["video"] < 10 || got.Packets["audio"] < 10) {
			err = fmt.Errorf("%w: %+v", testproc.ErrNotYet, got)
		}
		return err
	})

	var status int
	camera.Evaluate(t, "window.whip.trickle()", &status)
	if status != http.StatusNoContent {
		t.Errorf("addresses that come late: status %d, want 204", status)
	}
	camera.Evaluate(t, "window.whip.stop()", &status)
	if status != http.StatusOK {
		t.Errorf("DELETE: status %d, want 200", status)
	}
	testmedia.AwaitGone(t, r, name, testproc.Timeout)
	recorder.Succeed(t)
	camera.Evaluate(t, "window.whip.stop()", &status)
	if status != http.StatusNotFound {
		t.Errorf("DELETE of a session that is over: status %d, want 404", status)
	}
}
