//go:build e2e

package e2e

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestFirefox: a current Firefox plays and publishes over WebTransport, and both outlast the loss of a relay.
func TestFirefox(t *testing.T) {
	t.Parallel()
	chromium := testbrowser.Shared(t)
	firefox := testbrowser.Firefox(t)
	exchangeWithChromium(t, firefox, chromium)
	t.Run("failover", func(t *testing.T) { publishAndPlayThroughFailover(t, firefox) })
}

// TestFirefoxESR: the Extended Support Release plays and publishes, over whichever transport works in it.
func TestFirefoxESR(t *testing.T) {
	t.Parallel()
	chromium := testbrowser.Shared(t)
	exchangeWithChromium(t, testbrowser.FirefoxESR(t), chromium)
}

// publishAndPlayThroughFailover has one page publish to two relays and another play from either, and kills the relay that
// the player uses. Video and audio have to go on from the other, over WebTransport. The pages have no WebSocket, which
// would win whenever a busy machine delays a handshake.
func publishAndPlayThroughFailover(t *testing.T, b *testbrowser.Browser) {
	relays := []*testrelay.Relay{testrelay.Start(t, testrelay.Config{}), testrelay.Start(t, testrelay.Config{})}
	name := testproc.Unique("page") + ".hang"
	src, also := relays[0].URL("https")+name, relays[1].URL("https")+name
	certificates := relays[0].Fingerprint + "," + relays[1].Fingerprint

	attributes := url.Values{"src": {src}, "also": {also}, "certificate": {certificates}, "height": {"180"}}
	publisher := b.OpenURL(t, "publisher", testmedia.PublisherPage(t)+"/?"+attributes.Encode())
	publisher.Evaluate(t, "delete window.WebSocket", nil)
	publisher.Click(t, "moq-publisher #camera")
	for _, r := range relays {
		r.AwaitAnnounced(t, name)
	}
	p := b.Open(t, "film", map[string]string{"src": src, "also": also, "certificate": certificates, "without": "WebSocket"})
	awaitVideoAndAudio(t, p)

	var used string
	p.Evaluate(t, "window.film().relay", &used)
	if !strings.Contains(used, relays[0].Addr) {
		slices.Reverse(relays)
	}
	relays[0].Process.Signal(syscall.SIGKILL)
	p.Wait(t, fmt.Sprintf("window.film().relay.includes(%q)", relays[1].Addr), nil)
	p.Evaluate(t, "void (window.moved = window.film())", nil)
	p.Wait(t, "window.film().frames > moved.frames + 30 && window.film().sounding > moved.sounding + 10", nil)
	expect(t, p, "window.film().transport", "WebTransport")
	expect(t, publisher, `document.querySelector("moq-publisher").stats.transport`, "WebTransport")
}

// exchangeWithChromium has Chromium and Firefox each publish to the other, with video and audio. No tab of Firefox may freeze.
func exchangeWithChromium(t *testing.T, firefox, chromium *testbrowser.Browser) {
	r := testrelay.Start(t, testrelay.Config{})

	t.Run("to Chromium", func(t *testing.T) {
		p := chromium.Open(t, "film", map[string]string{"src": r.URL("https") + publishFromPage(t, firefox, r), "certificate": r.Fingerprint})
		p.Wait(t, "window.film && window.film().frames > 30 && window.film().sounding > 0", nil)
		expect(t, p, player+`.shadowRoot.querySelector("canvas").getContext("2d").getImageData(9, 9, 1, 1).data.slice(0, 3).some((v) => v > 50)`, "true")
	})
	t.Run("from Chromium", func(t *testing.T) { seeAndHear(t, firefox, r, publishFromPage(t, chromium, r)) })
	t.Run("without reading the output latency", func(t *testing.T) { // a read can deadlock, but only at times
		p := firefox.Open(t, "film", map[string]string{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint})
		p.Evaluate(t, `window.reads = 0, void Object.defineProperty(AudioContext.prototype, "outputLatency", {
			get() { window.reads++; return 0; } })`, nil)
		p.Wait(t, "window.film && window.film().frames > 0", nil)
		p.Click(t, "moq-player #stage")
		p.Wait(t, "window.film().sounding > 0 && window.film().frames > (window.until ??= window.film().frames + 100)", nil)
		expect(t, p, "window.reads", "0")
	})
	if testtool.Long {
		name := publishClip(t, r)
		for i := range 20 {
			t.Run(fmt.Sprint("tab ", i), func(t *testing.T) { seeAndHear(t, firefox, r, name) })
		}
	}
}

// publishFromPage publishes a browser's fake camera and microphone, and returns the name.
func publishFromPage(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay) (name string) {
	t.Helper()
	name = testproc.Unique("page") + ".hang"
	attributes := url.Values{"src": {r.URL("https") + name}, "certificate": {r.Fingerprint}, "height": {"180"}}
	b.OpenURL(t, "publisher", testmedia.PublisherPage(t)+"/?"+attributes.Encode()).Click(t, "moq-publisher #camera")
	r.AwaitAnnounced(t, name)
	return name
}

// seeAndHear plays a broadcast until it has shown moving pictures and, after a click, has been audible.
func seeAndHear(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay, name string) {
	t.Helper()
	awaitVideoAndAudio(t, b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint}))
}

// awaitVideoAndAudio waits until the page "film" has shown moving video and, after a click, has been audible.
func awaitVideoAndAudio(t *testing.T, p testbrowser.Page) {
	t.Helper()
	p.Wait(t, "window.film && window.film().frames > 0", nil)
	p.Click(t, "moq-player #stage")
	p.Wait(t, "window.film().frames > 30 && window.film().pictures > 10 && window.film().sounding > 0", nil)
}
