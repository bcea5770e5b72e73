//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerByKeyboard: the player is reached and used without a mouse, and a screen reader is told what it shows.
func TestPlayerByKeyboard(t *testing.T) {
	t.Parallel()
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("keys")+".hang"
	testmedia.Publish(t, r, name, testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	for _, step := range []struct{ key, spoken string }{
		{"", `img "The live broadcast"`},
		{"", "status: Live"},
		{"Tab", `button "Pause"`},
		{"", `button "Sound off"`},
		{"m", `button "Sound on"`},
		{"i", `button "Details" [pressed]`},
	} {
		if step.key != "" {
			p.Press(t, step.key)
		}
		testproc.Eventually(t, "a screen reader says "+step.spoken, func() error {
			if spoken := p.AriaSnapshot(t); !strings.Contains(spoken, step.spoken) {
				return fmt.Errorf("%w:\n%s", testproc.ErrNotYet, spoken)
			}
			return nil
		})
	}
	p.Press(t, "f")
	p.Wait(t, `document.fullscreenElement?.localName === "moq-player"`, nil)
}

// TestPlayerFallsBack: a browser without WebCodecs and WebTransport plays video and audio, too.
func TestPlayerFallsBack(t *testing.T) {
	t.Parallel()
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("old")+".hang"
	testmedia.Publish(t, r, name, testmedia.ClockSource(t, testmedia.TwoRenditions...))
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "without": "VideoDecoder,AudioDecoder,WebTransport"})
	p.Wait(t, "window.film && window.film().pictures > 30", nil)
	p.Wait(t, `window.film().transport === "WebSocket" && document.querySelector("moq-player").shadowRoot.querySelector("video").webkitAudioDecodedByteCount > 0`, nil)
}

// TestPlayerFollowsTheSize goes from 360 to 720 lines in the middle of a broadcast.
func TestPlayerFollowsTheSize(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("sizes") + ".hang"
	small, large := testmedia.LiveSource(t, "-f", "mpegts"), testmedia.LiveSource(t, "-preset", "ultrafast", "-f", "mpegts")
	for i, arg := range large.Args {
		large.Args[i] = strings.Replace(arg, "640x360", "1280x720", 1)
	}
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint}) // before there is anything
	out, in := testproc.Pipe(t)
	defer out.Close()
	defer in.Close()
	publish := r.Ours(t, "publish", "--name", name, "--media")
	publish.Stdin, small.Stdout, large.Stdout = out, in, in
	testproc.Start(t, "publisher", publish)
	first := testproc.Start(t, "small", small)
	p.Wait(t, "window.sizes?.length > 0", nil)
	first.Signal(syscall.SIGINT)
	<-first.Exited
	testproc.Start(t, "large", large)
	p.Wait(t, "window.film().quality === 720 && window.sizes.at(-1) === '1280x720'", nil)
	var sizes []string
	p.Evaluate(t, "window.sizes", &sizes)
	if len(sizes) != 2 || sizes[0] != "640x360" {
		t.Errorf("pictures of %v were shown, want 640x360 and then 1280x720", sizes)
	}
	if log := p.Console(t); strings.Contains(log, "picture:") {
		t.Errorf("a decoder failed:\n%s", log)
	}
}

// TestViewerAtFullRelays comes when the relays take nobody new. Who watched before has its place, also
// when it leaves and comes back.
func TestViewerAtFullRelays(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 10*time.Minute)
	first := s.Watch(t)
	first.Says(t, "Live from east-edge (east)")
	for _, e := range s.Edges {
		e.Cordon(t, true)
	}
	s.API.Next("second")
	second := s.Watch(t)
	second.Says(t, "The stream is full, trying again in 2 s")
	second.Says(t, "The stream is full, trying again in 4 s")
	second.Screenshot(t, "viewer-full")
	s.Edges[1].Cordon(t, false)
	second.Says(t, "Live from west-edge (west)")

	s.Edges[1].Cordon(t, true)
	s.API.Next("first")
	first.Reload(t)
	first.Says(t, "Live from east-edge (east)")
}
