//go:build long

package playback

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// TestLiveInChromium: a page behind a network that loses packets stays live.
func TestLiveInChromium(t *testing.T) {
	b := testbrowser.Shared(t)
	for _, path := range []struct{ mbits, loss, rtt string }{
		{"3", "2", "80ms"}, {"3", "0.5", "80ms"}, {"6", "1", "20ms"}, {"6", "5", "80ms"},
	} {
		t.Run(path.mbits+" Mbit of "+path.loss+" % lost over "+path.rtt, func(t *testing.T) {
			testtiming.WatchLive(t, b, path.mbits, path.loss, path.rtt, 30*time.Second)
		})
	}
}
