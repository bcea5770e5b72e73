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
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	p := strictPage(t, b, r)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint})
	awaitFrames(t, p)
	p.Click(t, "moq-player #float")
	p.Become(t, `document.pictureInPictureElement === `+player)
	awaitFrames(t, p)
	p.Evaluate(t, `void document.body.appendChild(document.createElement("aside")).append(`+player+`)`, nil)
	awaitFrames(t, p)
	expect(t, p, `[part("canvas").hidden, document.pictureInPictureElement === `+player+`]`, "true,true")
	p.Evaluate(t, `document.exitPictureInPicture()`, nil)
	p.Become(t, `!part("canvas").hidden`)
	awaitFrames(t, p)
}
