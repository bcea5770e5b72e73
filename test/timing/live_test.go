//go:build timing

package timing

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// TestLiveInChromium: a page behind a network that loses packets stays live.
func TestLiveInChromium(t *testing.T) {
	testtiming.WatchLive(t, testbrowser.Shared(t), "3", "2", "80ms", 6*time.Second)
}
