package meter

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// slowProbes makes each probe take 5 s, and counts them. Hosts named "dead" do not answer.
func slowProbes(count *atomic.Int32) func(*Meter) {
	return func(m *Meter) {
		m.prober.measure = func(ctx context.Context, url string) (time.Duration, error) {
			count.Add(1)
			if err := timing.Sleep(ctx, 5*time.Second); err != nil || strings.Contains(url, "dead") {
				return 0, errors.New("timeout")
			}
			return 12500 * time.Microsecond, nil
		}
	}
}

func wantRoundTrips(t *testing.T, api *fakeAPI, want map[string]float64) {
	t.Helper()
	if b, _ := api.last(); !maps.Equal(b.RoundTrips, want) {
		t.Errorf("round trips %v, want %v", b.RoundTrips, want)
	}
}

func TestProbesAreReportedToThoseWhoAsk(t *testing.T) {
	testtool.Slow(t)
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		second, third := &fakeAPI{}, &fakeAPI{}
		h.apis["second"], h.apis["third"] = second, third
		api.reply.Probe = []string{"https://a/", "https://dead/", "https://" + strings.Repeat("long", 600)}
		second.reply.Probe = []string{"https://a/"}
		var probes atomic.Int32
		defer start(t, h, f.config("api", "second", "third"), slowProbes(&probes))()
		pass(2 * period)
		if _, n := api.last(); n != 3 {
			t.Errorf("%d heartbeats while the probes run, want 3", n)
		}
		wantRoundTrips(t, api, nil)
		pass(8 * period)
		wantRoundTrips(t, api, map[string]float64{"https://a/": 12.5, "https://dead/": 0})
		wantRoundTrips(t, second, map[string]float64{"https://a/": 12.5})
		wantRoundTrips(t, third, nil)

		api.set(func(a *fakeAPI) { a.reply.Probe = nil })
		second.set(func(a *fakeAPI) { a.fault = func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) } })
		pass(time.Hour)
		wantRoundTrips(t, api, nil)
		if n := probes.Load(); n != 2 {
			t.Errorf("%d probes, want one for each URL", n)
		}

		api.set(func(a *fakeAPI) { a.reply.Probe = []string{"https://a/"} })
		pass(2 * period)
		wantRoundTrips(t, api, nil) // the result of an hour ago is not used
		pass(3 * period)
		wantRoundTrips(t, api, map[string]float64{"https://a/": 12.5})
	})
}

func TestProbesAreBounded(t *testing.T) {
	bubble(t, func(t *testing.T, f folder, h *host, api *fakeAPI) {
		var probes atomic.Int32
		var p *prober
		api.reply.NextS = 0.5
		defer start(t, h, f.config("api"), slowProbes(&probes), func(m *Meter) { p = m.prober })()
		for round := range 198 {
			var urls []string
			for i := range 100 {
				urls = append(urls, fmt.Sprintf("https://r%d-%d/", round, i))
			}
			api.set(func(a *fakeAPI) { a.reply.Probe = urls })
			pass(500 * time.Millisecond)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if n := probes.Load(); n != 160 || len(p.probes) > 80 {
			t.Errorf("%d probes in 99 s and %d remembered, want eight every 5 s, and only the recent ones", n, len(p.probes))
		}
	})
}
