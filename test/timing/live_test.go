//go:build timing

package timing

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// TestLiveInChromium: a page behind a network that loses packets gets nearly every frame within half a second.
func TestLiveInChromium(t *testing.T) {
	b := testbrowser.Shared(t)
	paths, watched, least := []struct{ mbits, loss, rtt string }{{"3", "2", "80ms"}}, 6*time.Second, 0.97
	for _, path := range paths {
		t.Run(path.mbits+" Mbit of "+path.loss+" % lost over "+path.rtt, func(t *testing.T) {
			if share := testtiming.WatchLive(t, b, path.mbits, path.loss, path.rtt, watched); share < least {
				t.Errorf("%.1f %% of the frames arrived within 500 ms, want %.0f", 100*share, 100*least)
			}
		})
	}
}
