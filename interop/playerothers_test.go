package interop

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestPlayerOfOthers plays in our element what other programs publish.
func TestPlayerOfOthers(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	r := startRelay(t, relayConfig{})
	names := map[string]string{}
	for format, options := range map[string][]string{"ts": {"-f", "mpegts"}, "fmp4": fragmented, "flv": {"-f", "flv"}} {
		names["moq import "+format] = unique("import") + ".hang"
		source := exec.Command(tool(t, "ffmpeg"), append(append([]string{"-loglevel", "error", "-re", "-stream_loop", "-1", "-i", clip(t), "-c", "copy"}, options...), "-")...)
		pipeInto(t, moq(t, r, "moqt", "", names["moq import "+format], "import", format), source)
	}
	names["@moq/publish"] = unique("camera") + ".hang"
	b.open(t, "publish", map[string]string{"url": r.url("http"), "name": names["@moq/publish"], "transport": "webtransport"})

	for publisher, name := range names {
		t.Run(publisher, func(t *testing.T) {
			sounding := 20
			if publisher == "@moq/publish" {
				sounding = 0 // Chromium's fake microphone beeps for a moment now and then
			}
			r.awaitAnnounced(t, name)
			p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint}) // the page in front alone draws
			p.wait(t, fmt.Sprintf("window.film && window.film().frames > 60 && window.film().pictures > 30 && window.film().sounding > %d", sounding), nil)
		})
	}
}

// TestPlayerFollowsTheSize goes from 360 to 720 lines in the middle of a broadcast.
func TestPlayerFollowsTheSize(t *testing.T) {
	t.Parallel()
	b, r := startBrowser(t), startRelay(t, relayConfig{})
	name := unique("sizes") + ".hang"
	small, large := film(t, "-f", "mpegts"), film(t, "-preset", "ultrafast", "-f", "mpegts")
	for i, arg := range large.Args {
		large.Args[i] = strings.Replace(arg, "640x360", "1280x720", 1)
	}
	p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint}) // before there is anything
	out, in := filmPipe(t)
	defer out.Close()
	defer in.Close()
	publish := r.ours(t, "publish", "--name", name, "--media")
	publish.Stdin, small.Stdout, large.Stdout = out, in, in
	start(t, "publisher", publish)
	first := start(t, "small", small)
	p.wait(t, "window.sizes?.length > 0", nil)
	first.signal(syscall.SIGINT)
	<-first.exited
	start(t, "large", large)
	p.wait(t, "window.film().quality === 720 && window.sizes.at(-1) === '1280x720'", nil)
	var sizes []string
	p.evaluate(t, "window.sizes", &sizes)
	if len(sizes) != 2 || sizes[0] != "640x360" {
		t.Errorf("pictures of %v were shown, want 640x360 and then 1280x720", sizes)
	}
	if log := p.console(t); strings.Contains(log, "picture:") {
		t.Errorf("a decoder failed:\n%s", log)
	}
}

// TestPlayerMoves: the nearest relay is stopped for an upgrade, and the picture goes on.
func TestPlayerMoves(t *testing.T) {
	b := startBrowser(t)
	s := setStage(t, b, 10*time.Minute)
	s.api.plays = "film"
	publishFilm(t, s.origin, scope+"/film", clockFilm(t))
	s.origin.awaitAnnounced(t, scope+"/film")
	p := b.open(t, "film", map[string]string{"api": s.api.url, "stream": "st_demo", "clock": "1"})
	from, to := s.api.relays[0].URL, s.api.relays[1].URL
	p.wait(t, fmt.Sprintf("window.film && window.film().frames > 60 && window.film().relay === %q", from), nil)
	p.clock(t)
	s.edges[0].process.signal(syscall.SIGTERM)
	p.wait(t, fmt.Sprintf("window.film().relay === %q", to), nil)
	leavesEarly(t, s.edges[0])
	var moved shown
	p.evaluate(t, "window.film()", &moved)
	p.wait(t, fmt.Sprintf("window.film().frames > %d", moved.Frames+10), nil) // else a gap would have no end
	frozen := p.clock(t).frozen()
	t.Logf("frozen for %.0f ms", frozen)
	if frozen > 1000 {
		t.Errorf("the picture stood still for %.0f ms, want 1000 at most", frozen)
	}
}
