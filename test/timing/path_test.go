//go:build timing

package timing

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPathLatency: on an idle machine, "bench path" measures frames, and they take at least the delay of the path.
func TestPathLatency(t *testing.T) {
	r := testrelay.Start(t, testrelay.Config{})
	for _, scheme := range []string{"moqt", "https"} {
		t.Run(scheme, func(t *testing.T) {
			report, err := bench.BadPaths(t.Context(), bench.PathConfig{
				URL: r.URL(scheme), Protocol: "moq-lite-05", Rows: []bench.PathRow{{Mbits: 1, Loss: 0.01}},
				RTTs: []time.Duration{10 * time.Millisecond}, Bottleneck: 20, Queue: 64 << 10, Beside: 2, Window: time.Second, AtOnce: 1,
			})
			if err != nil {
				t.Fatal(err)
			}
			if m := report.Measurements[0]; m.Frames == 0 || m.Median < 5*time.Millisecond || m.Median >= time.Minute {
				t.Errorf("measured %+v, want frames that took longer than the path", m)
			}
		})
	}
}
