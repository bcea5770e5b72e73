package peering

import (
	"bytes"
	"testing"

	"github.com/moqmesh/moqmesh/internal/route"
)

var (
	// olderMetrics are as relays up to 0.4.0 send them.
	olderMetrics  = []byte{0x0d, 0x43, 0xf3, 0x43, 0xe8, 5, 1, 0x43, 0xf2, 2, 2, 9, 11}
	sampleMetrics = []byte{0x40, 0x6d, 0x43, 0xf3, 0x43, 0xe8, 5, 1, 0x43, 0xf2, 2, 2, 9, 11, 15, 0}
	datedMetrics  = []byte{0x40, 0xed, 0x43, 0xf3, 0x43, 0xe8, 5, 1, 0x43, 0xf2, 2, 2, 9, 11, 15, 0, 0xc0, 0, 1, 0, 0, 0, 0, 0}
)

func TestMetricsOnTheWire(t *testing.T) {
	older := route.Metrics{
		Fallback: true, Working: true, Price: 1000, Marginal: 5, Unshared: 1, Height: 1010, Free: 2, Cheapest: []uint64{9, 11},
	}
	sample := older
	sample.Pays, sample.SendPrice = route.PriceOf(15), route.PriceOf(0)
	dated := sample
	dated.Began = 1 << 40
	named := dated
	named.Identity = &route.Identity{Text: "id", Minted: true, Epoch: 3}
	namedMetrics := append(bytes.Clone(datedMetrics), 3, 2, 'i', 'd')
	namedMetrics[0] |= 0x03
	for want, encoded := range map[*route.Metrics][]byte{&older: olderMetrics, &sample: sampleMetrics, &dated: datedMetrics, &named: namedMetrics} {
		if got := EncodeMetrics(route.Choice{Cold: 1011, Metrics: want}); !bytes.Equal(got, encoded) {
			t.Errorf("encoded as % x, want % x", got, encoded)
		}
		wantMetrics(t, encoded, want)
		for n := 1; n < len(encoded); n++ {
			if _, err := withMetrics(route.Route{}, encoded[:n]); err == nil {
				t.Errorf("the first %d bytes of % x are accepted", n, encoded)
			}
		}
	}
	later := append(bytes.Clone(sampleMetrics), 7, 7)
	later[0] |= 0x04
	wantMetrics(t, later, &sample)
}

func wantMetrics(t *testing.T, encoded []byte, want *route.Metrics) {
	t.Helper()
	if r, err := withMetrics(route.Route{}, encoded); err != nil || r.Cold != 1011 || !r.Metrics.Equal(want) {
		t.Errorf("% x reads as cold %d, %+v, %v", encoded, r.Cold, r.Metrics, err)
	}
}

func FuzzMetrics(f *testing.F) {
	f.Add(olderMetrics)
	f.Add(sampleMetrics)
	f.Add(datedMetrics)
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
