//go:build e2e && long

package e2e

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerFloats enters picture-in-picture, for which the player changes its engine, moves the player, and leaves it.
// Browsers allow it for only five seconds after the click, so the test runs alone.
func TestPlayerFloats(t *testing.T) {
	const (
		floats = `document.pictureInPictureElement === ` + player
		move   = `void document.body.appendChild(document.createElement("aside")).append(` + player + `)`
		leave  = `document.exitPictureInPicture()`
		inPage = `!part("canvas").hidden && !document.pictureInPictureElement`
	)
	for _, tc := range []struct {
		name          string
		launch        func(*testing.T) *testbrowser.Browser
		outlastsAMove bool // Firefox closes the window of a video that is taken out of its document
	}{
		{"Chromium", func(t *testing.T) *testbrowser.Browser { return testbrowser.Shared(t) }, true},
		{"Firefox", func(t *testing.T) *testbrowser.Browser { return testbrowser.Firefox(t) }, false},
		{"Firefox ESR", func(t *testing.T) *testbrowser.Browser { return testbrowser.FirefoxESR(t) }, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			b, r := tc.launch(t), testrelay.Start(t, testrelay.Config{})
			p := strictPage(t, b, r)
			addPlayer(t, p, map[string]any{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint})
			awaitFrames(t, p)
			p.Click(t, "moq-player #float")
			p.Become(t, floats)
			awaitFrames(t, p)
			p.Evaluate(t, move, nil)
			if tc.outlastsAMove {
				awaitFrames(t, p)
				expect(t, p, `[part("canvas").hidden, `+floats+`]`, "true,true")
				p.Evaluate(t, leave, nil)
			}
			p.Become(t, inPage)
			awaitFrames(t, p)
		})
	}
}
