//go:build e2e && long

package e2e

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestWebKit plays Chromium's camera and a film in WebKit, and publishes from it. It runs alone, since WebKit draws in software.
func TestWebKit(t *testing.T) {
	chromium, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})

	// The audio is Opus, because WebKitGTK 2.50 crashes on AAC in any AudioDecoder.
	t.Run("WebCodecs", func(t *testing.T) { seeAndHear(t, testbrowser.WebKit(t), r, publishFromPage(t, chromium, r)) })
	t.Run("MSE", func(t *testing.T) {
		p := strictPage(t, testbrowser.WebKit(t, "--features=-WebCodecsVideo,-WebCodecsAudio"), r)
		addPlayer(t, p, map[string]any{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint})
		awaitFrames(t, p)
		p.Click(t, "moq-player #stage")
		p.Become(t, player+`.stats.sound && !part("video").hidden`)
		awaitFrames(t, p)
	})
	t.Run("to Chromium", func(t *testing.T) { seeAndHear(t, chromium, r, publishFromPage(t, testbrowser.WebKit(t), r)) })
}
