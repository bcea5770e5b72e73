package interop

import (
	"testing"
)

// shakaCells have Shaka Player show what "moqmesh publish --media" publishes, by its MSF catalog: in the draft of MoQ
// Transport that it takes by itself, 16, and in the other one that it speaks.
func shakaCells(t *testing.T, r *relay, b *browser) {
	name := unique("shaka") + ".hang"
	publishFilm(t, r, name, encodedFilm(t)("-f", "mpegts", "-"))
	r.awaitAnnounced(t, name)
	for _, version := range []string{"auto", "draft-14"} {
		t.Run(version, func(t *testing.T) {
			p := b.open(t, "shaka", map[string]string{"url": r.url("https"), "http": r.url("http"), "name": name, "version": version})
			defer func() {
				if t.Failed() {
					var state any
					p.evaluate(t, "window.state()", &state)
					t.Log(state)
				}
			}()
			p.wait(t, "window.failure || window.frames() >= 50", nil)
			var state struct {
				Failure string `json:"failure"`
			}
			if p.evaluate(t, "window.state()", &state); state.Failure != "" {
				t.Error(state.Failure)
			}
			p.screenshot(t, "shaka")
		})
	}
}

// TestShakaRepeatedly: it plays twenty times running.
func TestShakaRepeatedly(t *testing.T) {
	t.Parallel()
	b, r := startBrowser(t), startRelay(t, relayConfig{})
	for range 20 {
		t.Run("round", func(t *testing.T) { shakaCells(t, r, b) })
	}
}
