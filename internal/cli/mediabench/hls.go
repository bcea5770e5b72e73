package mediabench

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// HLSConfig says what to measure of moqmesh-hls, and of mediamtx. Both serve the film as Low-Latency HLS.
type HLSConfig struct {
	Config
	Viewers int
	Part    time.Duration
	TLS     bool // HTTP/2 instead of HTTP/1.1
}

// Result is one round of one server.
type Result struct {
	Server string
	// FirstPlaylist is how long the first viewer of a running broadcast waits for a media playlist, and Segments how many real
	// ones that has.
	FirstPlaylist time.Duration
	Segments      int
	HoldBack      float64       // in parts
	CPU           time.Duration // for one more viewer, in a second
	Memory        uint64
	Delivered     float64       // share of the bytes that the viewers would have got if each were alone
	Late          time.Duration // after the first viewer that 99 % of the viewers have a part
	Errors        int
}

const (
	// runningTime is how long a broadcast has run before its first viewer: more than six segments.
	runningTime = 15 * time.Second
	// rampTime is for viewers to arrive and settle.
	rampTime = 4 * time.Second
)

// RunHLS measures the servers in turn, and returns all rounds.
func RunHLS(ctx context.Context, cfg HLSConfig) (results []Result, err error) {
	dir, film, err := prepare(ctx, cfg.Config)
	defer func() { _ = os.RemoveAll(dir) }()
	if err != nil {
		return nil, err
	}
	servers := []starter{{"moqmesh-hls", startOurs}}
	if cfg.Mediamtx != "" {
		servers = append(servers, starter{"mediamtx", startMediamtx})
	}
	for round := range cfg.Rounds {
		for _, s := range servers {
			_, _ = fmt.Fprintf(cfg.Progress, "round %d of %d: %s\n", round+1, cfg.Rounds, s.name)
			r, err := s.measure(ctx, cfg, dir, film)
			if err != nil {
				return results, fmt.Errorf("%s: %w", s.name, err)
			}
			results = append(results, r)
		}
	}
	return results, nil
}

func (s starter) measure(ctx context.Context, cfg HLSConfig, dir, film string) (r Result, err error) {
	p := &programs{cfg: cfg.Config, dir: dir, film: film}
	defer func() {
		if said := p.stop(); err != nil {
			err = fmt.Errorf("%w\n%s", err, said)
		}
	}()
	url, pid, err := s.start(ctx, p, cfg)
	if err != nil {
		return r, err
	}
	if err := timing.Sleep(ctx, runningTime); err != nil {
		return r, err
	}
	if r, err = firstPlaylist(ctx, url); err != nil {
		return r, err
	}
	r.Server = s.name
	one, err := load(ctx, url, pid, 1, cfg.Duration)
	if err != nil {
		return r, err
	}
	all, err := load(ctx, url, pid, cfg.Viewers, cfg.Duration)
	if err != nil {
		return r, err
	}
	served := all.rate / one.rate // viewers: a server that falls behind must not look cheap
	r.CPU = time.Duration((all.cpu - one.cpu) / max(served-1, 1) * float64(time.Second))
	r.Memory, r.Delivered, r.Late, r.Errors = all.memory, served/float64(cfg.Viewers), all.late, one.errors+all.errors
	return r, nil
}

// reading is what a number of viewers caused.
type reading struct {
	cpu, rate float64 // cores of the server, and bytes of media a second
	memory    uint64
	late      time.Duration
	errors    int
}

func load(ctx context.Context, url string, pid, viewers int, duration time.Duration) (r reading, err error) {
	a := newAudience(ctx, url, viewers, true)
	defer a.stop()
	if err := timing.Sleep(ctx, rampTime); err != nil {
		return r, err
	}
	before, err := proc.ReadProcess(pid)
	if err != nil {
		return r, err
	}
	began := time.Now()
	a.take()
	if err := timing.Sleep(ctx, duration); err != nil {
		return r, err
	}
	after, err := proc.ReadProcess(pid)
	if err != nil {
		return r, err
	}
	got, seconds := a.take(), time.Since(began).Seconds()
	if len(got.delays) == 0 {
		return r, fmt.Errorf("the viewers got nothing: %w", cmp.Or(got.lastErr, io.EOF))
	}
	slices.Sort(got.delays)
	return reading{(after.CPU - before.CPU).Seconds() / seconds, float64(got.bytes) / seconds, after.RSS, got.delays[len(got.delays)*99/100], got.errors}, nil
}

// HLSTable shows the median of each figure, with a column for each server.
func HLSTable(cfg HLSConfig, results []Result) string {
	title := fmt.Sprintf("%d viewers, %d kbit/s, parts of %v", cfg.Viewers, cfg.Bitrate, cfg.Part)
	return table(title, results, func(r Result) string { return r.Server }, []row[Result]{
		{"CPU for a viewer, ms a second", "%.2f", func(r Result) float64 { return millis(r.CPU) }},
		{"memory, MB", "%.0f", func(r Result) float64 { return float64(r.Memory) / 1e6 }},
		{"delivered, %", "%.0f", func(r Result) float64 { return 100 * r.Delivered }},
		{"99 % have a part after the first, ms", "%.0f", func(r Result) float64 { return millis(r.Late) }},
		{"failed requests", "%.0f", func(r Result) float64 { return float64(r.Errors) }},
		{"first playlist, ms", "%.0f", func(r Result) float64 { return millis(r.FirstPlaylist) }},
		{"real segments in it", "%.0f", func(r Result) float64 { return float64(r.Segments) }},
		{"hold-back, parts", "%.1f", func(r Result) float64 { return r.HoldBack }},
	})
}
