//go:build timing && long

package timing

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestFormatsPlayInTime: each format starts within 3 s, and keeps picture and sound going.
func TestFormatsPlayInTime(t *testing.T) {
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	for _, format := range testmedia.Formats {
		t.Run(format.Name, func(t *testing.T) {
			name := testproc.Unique("film") + ".hang"
			testmedia.Publish(t, r, name, testmedia.LiveSource(t, format.Options...))
			r.AwaitAnnounced(t, name)
			p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint, "without": format.Without})
			p.Wait(t, "window.film && window.film().frames > 10", nil)
			var started float64
			p.Evaluate(t, "performance.now()", &started)
			if t.Logf("plays %.0f ms after the page began to load", started); started > 3000 {
				t.Error("want 3 s at most")
			}

			var before, after testmedia.PlayerState
			p.Evaluate(t, "window.film()", &before)
			time.Sleep(5 * time.Second)
			p.Evaluate(t, "window.film()", &after)
			if after.Frames-before.Frames < 30 || after.Pictures-before.Pictures < 20 || !after.Playing {
				t.Errorf("the picture stands still: %+v, and 5 s later %+v", before, after)
			}
			if format.Without == "" && after.Sounding-before.Sounding < max(20, after.Quiet-before.Quiet) {
				t.Errorf("the sound is missing: %+v, and 5 s later %+v", before, after)
			}
		})
	}
}
