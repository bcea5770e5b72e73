//go:build e2e

package e2e

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestFirefox: Chromium and Firefox each publish to the other, with video and audio, and no tab of Firefox freezes.
func TestFirefox(t *testing.T) {
	t.Parallel()
	chromium := testbrowser.Shared(t)
	firefox, r := testbrowser.Firefox(t), testrelay.Start(t, testrelay.Config{})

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
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	p.Wait(t, "window.film && window.film().frames > 0", nil)
	p.Click(t, "moq-player #stage")
	p.Wait(t, "window.film().frames > 30 && window.film().pictures > 10 && window.film().sounding > 0", nil)
}
