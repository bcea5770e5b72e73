package peering

import (
	"bytes"
	"testing"

	"github.com/moqmesh/moqmesh/internal/route"
)

var sampleMetrics = []byte{0x0d, 0x43, 0xf3, 0x43, 0xe8, 5, 1, 0x43, 0xf2, 2, 2, 9, 11}

func TestMetricsOnTheWire(t *testing.T) {
	want := &route.Metrics{
		Fallback: true, Working: true, Price: 1000, Marginal: 5, Unshared: 1, Height: 1010, Free: 2, Cheapest: []uint64{9, 11},
	}
	if got := EncodeMetrics(route.Choice{Cold: 1011, Metrics: want}); !bytes.Equal(got, sampleMetrics) {
		t.Errorf("encoded as % x, want % x", got, sampleMetrics)
	}
	later := append(bytes.Clone(sampleMetrics), 7, 7)
	later[0] |= 0x20
	for _, encoded := range [][]byte{sampleMetrics, later} {
		if r, err := withMetrics(route.Route{}, encoded); err != nil || r.Cold != 1011 || !r.Metrics.Equal(want) {
			t.Errorf("% x reads as cold %d, %+v, %v", encoded, r.Cold, r.Metrics, err)
		}
	}
	for n := 1; n < len(sampleMetrics); n++ {
		if _, err := withMetrics(route.Route{}, sampleMetrics[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func FuzzMetrics(f *testing.F) {
	f.Add(sampleMetrics)
	f.Fuzz(func(t *testing.T, encoded []byte) {
		r, err := withMetrics(route.Route{}, encoded)
		if err != nil {
			return
		}
		again, err := withMetrics(route.Route{}, EncodeMetrics(route.Choice{Cold: r.Cold, Metrics: r.Metrics}))
		if err != nil || again.Cold != r.Cold || !again.Metrics.Equal(r.Metrics) {
			t.Errorf("%+v comes back as %+v, %v", r.Metrics, again.Metrics, err)
		}
	})
}
