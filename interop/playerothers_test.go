//go:build interop

package interop

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerOfOthers plays in our element what other programs publish.
//
// It is not parallel, because @moq/publish encodes in real time.
func TestPlayerOfOthers(t *testing.T) {
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	names := map[string]string{}
	for format, options := range map[string][]string{"ts": {"-f", "mpegts"}, "fmp4": testmedia.Fragmented, "flv": {"-f", "flv"}} {
		names["moq import "+format] = testproc.Unique("import") + ".hang"
		source := exec.Command(testproc.Tool(t, "ffmpeg"), append(append([]string{"-loglevel", "error", "-re", "-stream_loop", "-1", "-i", testmedia.Clip(t), "-c", "copy"}, options...), "-")...)
		testmedia.PipeInto(t, moq(t, r, "moqt", "", names["moq import "+format], "import", format), source)
	}
	names["@moq/publish"] = testproc.Unique("camera") + ".hang"
	b.Open(t, "publish", map[string]string{"url": r.URL("http"), "name": names["@moq/publish"], "transport": "webtransport"})

	for publisher, name := range names {
		t.Run(publisher, func(t *testing.T) {
			sounding := 20
			if publisher == "@moq/publish" {
				sounding = 0 // Chromium's fake microphone beeps for a moment now and then
			}
			r.AwaitAnnounced(t, name)
			p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint}) // the page in front alone draws
			p.Wait(t, fmt.Sprintf("window.film && window.film().frames > 60 && window.film().pictures > 30 && window.film().sounding > %d", sounding), nil)
		})
	}
}

// TestTwoRenditionsInMoqWatch: @moq/watch plays a broadcast with two video renditions, by either catalog. It is not parallel,
// see expectPictures.
func TestTwoRenditionsInMoqWatch(t *testing.T) {
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("renditions")+".hang"
	testmedia.Publish(t, r, name, testmedia.ClockSource(t, testmedia.TwoRenditions...))
	r.AwaitAnnounced(t, name)
	for _, format := range []string{"hang", "msf"} {
		t.Run(format, func(t *testing.T) {
			expectPictures(t, b.Open(t, "watch", map[string]string{"url": r.URL("http"), "name": name, "transport": "webtransport", "catalog-format": format}))
		})
	}
}

// TestPublisherForOthers: @moq/watch plays what our element publishes, and moq export records it. It is not parallel, see
// expectPictures.
func TestPublisherForOthers(t *testing.T) {
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("page")+".hang"
	attributes := url.Values{"src": {r.URL("https") + name}, "certificate": {r.Fingerprint}, "source": {"camera"}, "height": {"360"}}
	b.OpenURL(t, "publisher", testmedia.PublisherPage(t)+"/?"+attributes.Encode())
	r.AwaitAnnounced(t, name)
	expectPictures(t, b.Open(t, "watch", map[string]string{"url": r.URL("http"), "name": name, "transport": "webtransport"}))
	export(t, r, name)
}

// export lets moq write a broadcast to a file, and ffmpeg judge that.
func export(t *testing.T, r *testrelay.Relay, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "out.mp4")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd := moq(t, r, "moqt", "", name, "export", "fmp4")
	cmd.Stdout = file
	p := testproc.Start(t, "export", cmd)
	testproc.Eventually(t, "moq export writes pictures and sound", func() error {
		m, err := testmedia.Probe(t, path)
		if err == nil && (m.Packets["video"] < 60 || m.Packets["audio"] < 60) {
			err = fmt.Errorf("%w: %v", testproc.ErrNotYet, m.Packets)
		}
		return err
	})
	p.Stop()
	m, err := testmedia.Probe(t, path)
	if err != nil || m.Video != "h264" || m.Audio != "opus" || m.Width < 320 || m.Channels != 2 {
		t.Errorf("moq export wrote %+v, %v", m, err)
	}
	if out, err := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), "-v", "error", "-i", path, "-f", "null", "-").CombinedOutput(); err != nil {
		t.Errorf("ffmpeg: %v\n%s", err, out)
	}
}

// TestChooserWithMoqNet plays with another library over the chooser's transports. The relay takes no
// session without a token, so that it has to get there.
//
// It is not parallel, because @moq/net gives a subscription only 10 s to begin.
func TestChooserWithMoqNet(t *testing.T) {
	b := testbrowser.Shared(t)
	s := testfleet.StartStage(t, b, 10*time.Minute)
	for _, transport := range []string{"webtransport", "websocket"} {
		p := b.Open(t, "chooser", map[string]string{
			"api": s.API.URL, "stream": "st_demo", "transport": transport, "ws": s.Edges[0].URL("ws") + testfleet.Scope,
		})
		p.Wait(t, "window.frames > 25", nil)
		var got transferResult
		p.Evaluate(t, "window.result", &got)
		if want := (transferResult{Version: "moq-lite-05", Transport: transport}); got != want {
			t.Errorf("plays over %+v, want %+v", got, want)
		}
	}
}
