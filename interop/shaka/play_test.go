//go:build interop

package shaka

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestShaka(t *testing.T) {
	shakaCells(t, testrelay.Start(t, testrelay.Config{}), testbrowser.Shared(t))
}

// shakaCells have Shaka Player show what "moqmesh publish --media" publishes, by its MSF catalog: in the draft of MoQ
// Transport that it takes by itself, and in the older ones that it speaks.
func shakaCells(t *testing.T, r *testrelay.Relay, b *testbrowser.Browser) {
	name := testproc.Unique("shaka") + ".hang"
	testmedia.Publish(t, r, name, testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	r.AwaitAnnounced(t, name)
	for _, version := range []string{"auto", "draft-18", "draft-20", "draft-21"} {
		t.Run(version, func(t *testing.T) {
			if version != "auto" {
				testtool.LongOnly(t)
			}
			p := b.Open(t, "shaka", map[string]string{"url": r.URL("https"), "http": r.URL("http"), "name": name, "version": version})
			defer logStateOnFailure(t, p)
			p.Wait(t, "window.failure || window.frames() >= 50", nil)
			var state struct {
				Failure string `json:"failure"`
			}
			if p.Evaluate(t, "window.state()", &state); state.Failure != "" {
				t.Error(state.Failure)
			}
			p.Screenshot(t, "shaka")
		})
	}
}

func logStateOnFailure(t *testing.T, p testbrowser.Page) {
	if t.Failed() {
		var state any
		p.Evaluate(t, "window.state()", &state)
		t.Log(state)
	}
}
