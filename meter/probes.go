package meter

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/roundtrip"
	"github.com/moqmesh/moqmesh/internal/source"
)

// probeLifetime is how long a result answers further requests for its URL. That about a single port is soon stale, since somebody
// may be opening a firewall.
const (
	probeLifetime     = 30 * time.Second
	portProbeLifetime = 3 * time.Second
)

// prober measures the round trips that the APIs ask for, at most [apitypes.MaxProbes] at a time.
type prober struct {
	measure func(ctx context.Context, url string) (time.Duration, error)
	log     *slog.Logger
	queue   chan string // URLs that wait for a worker; one that does not fit is taken when an API repeats it

	mu     sync.Mutex // guards the following fields
	wanted [][]string // the URLs in the last reply of each API
	probes map[string]probe
}

// probe is the measurement of one URL.
type probe struct {
	stale time.Time // when the result is too old; zero = it waits or runs
	ms    float64   // 0 = no answer
}

func (p probe) expired(now time.Time) bool {
	return !p.stale.IsZero() && !now.Before(p.stale)
}

func newProber(apis int, log *slog.Logger) *prober {
	return &prober{
		measure: roundtrip.Measure, log: log, queue: make(chan string, apitypes.MaxProbes),
		wanted: make([][]string, apis), probes: make(map[string]probe),
	}
}

// want replaces the URLs that an API asks for, and queues those without a recent probe. It does not wait.
func (p *prober) want(now time.Time, api int, urls []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wanted[api] = slices.DeleteFunc(slices.Clone(urls), func(url string) bool { return jsonLen(url) > heartbeat.MaxURL })
	wantedByAny := slices.Concat(p.wanted...)
	maps.DeleteFunc(p.probes, func(url string, last probe) bool { return last.expired(now) && !slices.Contains(wantedByAny, url) })
	for _, url := range p.wanted[api] {
		if last, ok := p.probes[url]; ok && !last.expired(now) {
			continue
		}
		select {
		case p.queue <- url:
			p.probes[url] = probe{}
		default:
			delete(p.probes, url)
		}
	}
}

// results returns those that an API has asked for and that are ready, in milliseconds.
func (p *prober) results(api int) map[string]float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	ready := make(map[string]float64)
	for _, url := range p.wanted[api] {
		if last := p.probes[url]; !last.stale.IsZero() {
			ready[url] = last.ms
		}
	}
	return ready
}

// run measures until ctx ends.
func (p *prober) run(ctx context.Context) error {
	var workers sync.WaitGroup
	for range apitypes.MaxProbes {
		workers.Go(func() { p.work(ctx) })
	}
	workers.Wait()
	return context.Cause(ctx)
}

func (p *prober) work(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case url := <-p.queue:
			rtt, err := p.measure(ctx, url)
			p.finish(time.Now(), url, rtt, err)
		}
	}
}

func (p *prober) finish(now time.Time, url string, rtt time.Duration, err error) {
	result := probe{stale: now.Add(probeLifetime)}
	if apitypes.IsPortProbe(url) {
		result.stale = now.Add(portProbeLifetime)
	}
	if err == nil {
		result.ms = float64(max(rtt.Microseconds(), 1)) / 1000
	} else {
		p.log.Debug("no answer to a probe", "source", source.Redact(url), "err", err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probes[url] = result
}
