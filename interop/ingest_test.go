package interop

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
	"time"

	"github.com/moqmesh/moqmesh/ingest"
)

// startIngest takes encoders for a relay with these options, which name its listeners.
func startIngest(t *testing.T, r *relay, options ...string) *process {
	t.Helper()
	args := append([]string{"--connect", r.url("moqt"), "--tls-fingerprint", r.fingerprint}, options...)
	in := start(t, "ingest", exec.Command(ourProgram(t, "moqmesh-ingest"), args...))
	eventually(t, "the ingest listens", func() error {
		if strings.Count(string(in.tail()), "msg=listening") < strings.Count(strings.Join(options, " "), "127.0.0.1:") {
			return errNotYet
		}
		return nil
	})
	return in
}

// TestIngest publishes as encoders do, with a token, and plays that in a page.
func TestIngest(t *testing.T) {
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key.jwk")
	run(t, "generate", exec.Command(ourProgram(t, "moqmesh"), "token", "generate", "--out", key))
	token := strings.TrimSpace(string(run(t, "sign", exec.Command(ourProgram(t, "moqmesh"), "token", "sign", "--key", key, "--publish", "**", "--expires", "1h"))))
	withKey := kinds["ours"]
	withKey.config = func(c relayConfig) string {
		return strings.Replace(ourConfig(c), "[auth]\n", fmt.Sprintf("[auth]\nkey = %q\n", key), 1)
	}
	b, r, source := startBrowser(t), startKind(t, withKey, relayConfig{}), encodedFilm(t)
	rtmp, srt, whip := freeAddr(t), freeAddr(t), freeAddr(t)
	in := startIngest(t, r, "--rtmp", rtmp, "--srt", srt, "--whip", whip, "--srt-passphrase", "the-right-one")
	overSRT := func(options string) []string {
		return []string{"-f", "mpegts", "srt://" + srt + "?pkt_size=1316&streamid=publish:srt.hang:" + token + options}
	}
	t.Run("WHIP", func(t *testing.T) { publishCamera(t, b, r, whip) })
	t.Run("WHIP simulcast", func(t *testing.T) { publishSimulcast(t, b, r, whip) })
	t.Run("SRT without the passphrase", func(t *testing.T) {
		for options, reason := range map[string]string{"&passphrase=the-wrong-one": "wrong passphrase", "": "does not encrypt"} {
			if p := start(t, "encoder", source(overSRT(options)...)); p.wait(timeout) == nil || p.running() {
				t.Errorf("%s: the encoder is not refused", reason)
			}
			in.awaitLog(t, reason)
		}
		awaitGone(t, r, "srt.hang", 0)
	})
	for name, output := range map[string][]string{
		"rtmp.hang": {"-f", "flv", "rtmp://" + rtmp + "/live/rtmp.hang?token=" + token},
		"srt.hang":  overSRT("&passphrase=the-right-one"),
	} {
		t.Run(name, func(t *testing.T) {
			encoder := start(t, "encoder", source(output...))
			r.awaitAnnounced(t, name)
			plays(t, b, r, name)
			encoder.signal(syscall.SIGINT)
			awaitGone(t, r, name, timeout)
		})
	}
	t.Run("a codec that the browser lacks", func(t *testing.T) {
		start(t, "encoder", encode(t, "60", append([]string{"-c:v", "libx265", "-tune", "zerolatency"}, overSRT("&passphrase=the-right-one")...)...))
		r.awaitAnnounced(t, "srt.hang")
		p := b.open(t, "film", map[string]string{"src": r.url("https") + "srt.hang", "certificate": r.fingerprint})
		p.wait(t, `window.film && /browser does not .* hvc1\./.test(window.film().state)`, nil)
	})
	if log, err := os.ReadFile(in.logPath); err != nil || strings.Contains(string(log), token) {
		t.Errorf("the token is in the log, or %v", err)
	}
}

// TestEncodersReturn plays encoders over RTMP and SRT side by side. They are killed, come back, and finish.
func TestEncodersReturn(t *testing.T) {
	b, r, source := startBrowser(t), startRelay(t, relayConfig{}), encodedFilm(t)
	rtmp, srt := freeAddr(t), freeAddr(t)
	startIngest(t, r, "--rtmp", rtmp, "--srt", srt)
	outputs := map[string][]string{ // by broadcast
		"rtmp.hang": {"-f", "flv", "rtmp://" + rtmp + "/live/rtmp.hang"},
		"srt.hang":  {"-f", "mpegts", "srt://" + srt + "?pkt_size=1316&streamid=publish:srt.hang"},
	}
	encoders, pages, times := make(map[string]*process), make(map[string]page), make(map[string]func() [][]float64)
	for name, output := range outputs {
		encoders[name] = start(t, "encoder", source(output...))
		r.awaitAnnounced(t, name)
		pages[name] = b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint})
	}
	for name, p := range pages {
		p.wait(t, "window.film && window.film().pictures > 5 && window.film().sounding > 0", nil)
		for _, track := range []string{"video", "audio"} {
			times[name+" "+track] = groupTimes(t, r, name, track)
		}
	}
	expectComplete(t, pages)

	for _, e := range encoders {
		e.signal(syscall.SIGKILL)
	}
	time.Sleep(5 * time.Second) // the outage
	for name, p := range pages {
		p.evaluate(t, "window.before = window.film()", nil)
		encoders[name] = start(t, "encoder, again", source(outputs[name]...))
		began := time.Now()
		p.wait(t, "window.film().frames > window.before.frames", nil)
		took := float64(time.Since(began).Milliseconds())
		if t.Logf("%s continues %.0f ms after the start of ffmpeg", name, took); took > 1500 { // half a second is ffmpeg's
			t.Errorf("%s continues too late", name)
		}
	}
	for name, p := range pages {
		p.wait(t, "window.film().frames > window.before.frames + 30 && window.film().sounding > window.before.sounding", nil)
		encoders[name].signal(syscall.SIGINT)
		awaitGone(t, r, name, ingest.ReconnectWindow-2*time.Second) // it has finished, so the ingest does not wait for it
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

// awaitGone waits until a broadcast is not announced.
func awaitGone(t *testing.T, r *relay, name string, limit time.Duration) {
	t.Helper()
	eventuallyWithin(t, limit, name+" ends", func() error {
		if list, err := r.get("/announced"); err != nil || strings.Contains(list, name) {
			return errNotYet
		}
		return nil
	})
}

// publishSimulcast sends a browser's camera in two layers, and expects a rendition of each that ffmpeg can decode.
func publishSimulcast(t *testing.T, b *browser, r *relay, whip string) {
	name := unique("layers") + ".hang"
	b.open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/" + name, "token": "", "simulcast": "yes"})
	r.awaitAnnounced(t, name)
	_, catalogs := toFile(t, "subscriber", r.ours(t, "subscribe", "--name", name, "--track", "catalog.json"))
	eventually(t, "the catalog has both layers", func() error {
		if all, _ := os.ReadFile(catalogs); !strings.Contains(string(all), `"video2"`) {
			return errNotYet
		}
		return nil
	})
	_, path := toFile(t, "recorder", r.ours(t, "subscribe", "--name", name, "--media"))
	eventually(t, "both are recorded", func() error {
		out, err := exec.CommandContext(t.Context(), tool(t, "ffprobe"), "-v", "error", "-select_streams", "v", "-show_entries", "frame=width", "-of", "default=nw=1:nk=1", path).Output()
		if widths := slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))); err == nil && !slices.Equal(widths, []string{"320", "640"}) {
			return fmt.Errorf("%w: frames of the widths %v", errNotYet, widths)
		}
		return err
	})
}

// publishCamera sends a browser's camera by WHIP, and plays it in another page until the first ends its session.
func publishCamera(t *testing.T, b *browser, r *relay, whip string) {
	name := unique("camera") + ".hang"
	camera := b.open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/" + name, "token": ""})
	camera.wait(t, "window.whip && window.whip.state() === 'connected'", nil)
	r.awaitAnnounced(t, name)
	p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint})
	p.wait(t, "window.film && window.film().frames > 60 && window.film().sounding > 10", nil)
	recorder, path := toFile(t, "recorder", r.ours(t, "subscribe", "--name", name, "--media"))
	eventually(t, "H.264 and Opus are recorded", func() error {
		got, err := probe(t, path)
		if err == nil && (got.video != "h264" || got.audio != "opus" || got.packets["video"] < 10 || got.packets["audio"] < 10) {
			err = fmt.Errorf("%w: %+v", errNotYet, got)
		}
		return err
	})

	var status int
	camera.evaluate(t, "window.whip.trickle()", &status)
	if status != http.StatusNoContent {
		t.Errorf("addresses that come late: status %d, want 204", status)
	}
	camera.evaluate(t, "window.whip.stop()", &status)
	if status != http.StatusOK {
		t.Errorf("DELETE: status %d, want 200", status)
	}
	awaitGone(t, r, name, timeout)
	recorder.succeed(t)
	camera.evaluate(t, "window.whip.stop()", &status)
	if status != http.StatusNotFound {
		t.Errorf("DELETE of a session that is over: status %d, want 404", status)
	}
}

// TestWHIPEndsAtOnce: the ingest does not wait for a publisher that has deleted its session.
func TestWHIPEndsAtOnce(t *testing.T) {
	b, r, whip := startBrowser(t), startRelay(t, relayConfig{}), freeAddr(t)
	startIngest(t, r, "--whip", whip)
	camera := b.open(t, "whip", map[string]string{"to": "http://" + whip + "/whip/cam.hang", "token": ""})
	r.awaitAnnounced(t, "cam.hang")
	camera.evaluate(t, "window.whip.stop()", nil)
	awaitGone(t, r, "cam.hang", ingest.ReconnectWindow-2*time.Second)
}
