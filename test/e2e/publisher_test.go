//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPublisher publishes Chromium's fake camera with our element, over both transports, and plays it with our player.
func TestPublisher(t *testing.T) {
	t.Parallel()
	b, site := testbrowser.Shared(t), testmedia.PublisherPage(t)
	r := testrelay.Start(t, testrelay.Config{})
	for _, transport := range []string{"WebTransport", "WebSocket"} {
		t.Run(transport, func(t *testing.T) {
			name := testproc.Unique("page") + ".hang"
			attributes := url.Values{"src": {r.URL("https") + name}, "certificate": {r.Fingerprint}, "source": {"camera"}, "height": {"360"}}
			if transport == "WebSocket" {
				attributes.Set("src", r.URL("http")+name) // browsers have no WebTransport there
			} else {
				attributes.Set("websocket", site) // which refuses it: on a busy machine it would win against WebTransport
			}
			p := b.OpenURL(t, "publisher", site+"/?"+attributes.Encode())
			p.Become(t, publisher+`.stats.transport === "`+transport+`"`)
			r.AwaitAnnounced(t, name)
			testmedia.ExpectPlayback(t, b, r, name)
			var stats struct {
				Pictures, Dropped int
				Sound             bool
			}
			p.Evaluate(t, publisher+".stats", &stats)
			t.Logf("%+v", stats)
			p.Screenshot(t, "publisher")
			p.Evaluate(t, publisher+".stop()", nil)
			testproc.Eventually(t, "the broadcast is gone", func() error {
				if list, err := r.Get("/announced"); err != nil || strings.Contains(list, name) {
					return fmt.Errorf("%w: %q, %w", testproc.ErrNotYet, list, err)
				}
				return nil
			})
		})
	}
}

// TestPublisherAfterSuspendedAudio: the timestamps of the audio catch up with those of the video.
func TestPublisherAfterSuspendedAudio(t *testing.T) {
	t.Parallel()
	p := testbrowser.Shared(t).OpenURL(t, "publisher", servePlayer(t, http.NewServeMux()))
	p.Evaluate(t, `(async () => {
		const { Studio } = await import("/moqmesh/publish/studio.js"), later = setTimeout;
		window.setTimeout = (call, ms, ...rest) => later(call, 60 * ms, ...rest); // audio may take long to begin on a busy machine
		window.AudioContext = class extends AudioContext { constructor(options) { super(options); window.context = this; } };
		window.sent = {};
		const track = (name, { timescale }) => ({ group: (sequence) => ({ sequence, write(time) { sent[name] = time / timescale; }, close() {} }) });
		new Studio(await navigator.mediaDevices.getUserMedia({ video: { height: 90 }, audio: true }), null, { track }, reportError);
	})()`, nil)
	p.Become(t, `sent.audio > 0`)
	p.Evaluate(t, `context.suspend()`, nil)
	p.Become(t, `sent.video > sent.audio + 2`)
	p.Evaluate(t, `context.resume()`, nil)
	p.Become(t, `Math.abs(sent.video - sent.audio) < 0.2`)
}

// TestPublisherAtSeveralRelays: the broadcast is at every relay that takes it, and goes on without the first.
func TestPublisherAtSeveralRelays(t *testing.T) {
	t.Parallel()
	b, site, name := testbrowser.Shared(t), testmedia.PublisherPage(t), testproc.Unique("room/page")
	first, second := testrelay.Start(t, testrelay.Config{}), testrelay.Start(t, testrelay.Config{})
	attributes := url.Values{
		"src": {first.URL("https") + name}, "also": {second.URL("https") + "room"},
		"certificate": {first.Fingerprint + "," + second.Fingerprint}, "source": {"camera"}, "height": {"180"},
	}
	b.OpenURL(t, "publisher", site+"/?"+attributes.Encode())
	first.AwaitAnnounced(t, name)
	second.AwaitAnnounced(t, name)
	first.Process.Stop()
	testproc.Run(t, "viewer", second.Ours(t, "subscribe", "--name", name, "--track", "catalog.json", "--count", "1"))
}

// TestPublisherRefused: a page that may not publish a name says so, never that it is live, and releases the camera.
func TestPublisherRefused(t *testing.T) {
	t.Parallel()
	b, site := testbrowser.Shared(t), testmedia.PublisherPage(t)
	r := testrelay.Start(t, testrelay.Config{Public: "open/**"})
	for _, scheme := range []string{"https", "http"} {
		attributes := url.Values{"src": {r.URL(scheme) + "closed/cam.hang"}, "certificate": {r.Fingerprint}, "height": {"180"}}
		p := b.OpenURL(t, "publisher", site+"/?"+attributes.Encode())
		p.Evaluate(t, `(() => {
			const devices = navigator.mediaDevices, ask = devices.getUserMedia.bind(devices);
			devices.getUserMedia = async (wanted) => window.camera = await ask(wanted);
			`+publisher+`.addEventListener("live", () => { window.live = true; });
			`+publisher+`.publish("camera");
		})()`, nil)
		p.Become(t, publisher+`.shadowRoot.getElementById("state").textContent.includes("not allowed") && !window.live && !camera.active`)

		var active bool
		p.Evaluate(t, `Promise.all([`+publisher+`.publish("camera"), `+publisher+`.stop()]).then(() => camera.active)`, &active)
		if active {
			t.Error("the camera stays on after a stop during the request for permission")
		}
	}
}

const publisher = `document.querySelector("moq-publisher")`
