//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestBrowsersStayOnTheFastPath: most packets to a browser are sent by the fast path, and most of its acknowledgements are
// plain. With quic.fast_path = false it plays as well, and the fast path does nothing.
func TestBrowsersStayOnTheFastPath(t *testing.T) {
	t.Parallel()
	if os.Getenv("QUIC_GO_FAST_PATH") != "" {
		t.Skip("QUIC_GO_FAST_PATH overrides the setting")
	}
	firefox := func(t *testing.T) *testbrowser.Browser { return testbrowser.Firefox(t) }
	for name, start := range map[string]func(*testing.T) *testbrowser.Browser{"Chromium": testbrowser.Shared, "Firefox": firefox} {
		t.Run(name, func(t *testing.T) {
			counts := watchAndCount(t, start(t), true)
			t.Log(counts)
			if exits := counts["gap"] + counts["recovery"] + counts["control"] + counts["timeout"]; counts["acknowledged"] < max(20, 2*exits) {
				t.Errorf("the fast path counts %v", counts)
			}
		})
	}
	t.Run("off", func(t *testing.T) {
		counts := watchAndCount(t, testbrowser.Shared(t), false)
		if sent, listed := counts["sent"]; !listed || sent > 0 || counts["received"] > 0 {
			t.Errorf("the fast path counts %v", counts)
		}
	})
}

var fastPathSeries = regexp.MustCompile(`(?m)^moqmesh_relay_fast_path_\w+\{\w+="(\w+)"\} (\S+)$`)

// watchAndCount plays a clip in a browser, and returns what the relay's fast path has counted, by label.
func watchAndCount(t *testing.T, b *testbrowser.Browser, fastPath bool) map[string]float64 {
	t.Helper()
	internal := &testrelay.Relay{Addr: testproc.FreeAddr(t)}
	r := testrelay.Start(t, testrelay.Config{More: fmt.Sprintf("[internal]\nlisten = %q\n[quic]\nfast_path = %v\n", internal.Addr, fastPath)})
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint})
	p.Wait(t, "window.film && window.film().frames > 0", nil)
	p.Click(t, "moq-player #stage")
	p.Wait(t, "window.film().frames > 150 && window.film().sounding > 0", nil)

	metrics, err := internal.Get("/metrics")
	if err != nil {
		t.Fatal(err)
	}
	counts := make(map[string]float64)
	for _, match := range fastPathSeries.FindAllStringSubmatch(metrics, -1) {
		if counts[match[1]], err = strconv.ParseFloat(match[2], 64); err != nil {
			t.Fatal(err)
		}
	}
	return counts
}
