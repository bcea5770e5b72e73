package benchcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli/mediabench"
	"github.com/moqmesh/moqmesh/internal/cli/meterbench"
)

const relayProgram, archiveProgram, controlProgram = "moqmesh-relay", "moqmesh-archive", "moqmesh-control"

var regressCases = []regressCase{
	{"fanout", []string{relayProgram}, regression.fanout},
	{"link", []string{relayProgram}, regression.link},
	{"storm", []string{relayProgram}, regression.storm},
	{"archive", []string{relayProgram, archiveProgram}, regression.archive},
	{"meter", []string{controlProgram}, regression.meter},
	{"lines", []string{relayProgram}, regression.lines},
}

func relayIn(folder string, config func(addr string) string) bench.Relay {
	return bench.Relay{Name: relayProgram, Program: filepath.Join(folder, relayProgram), Config: config}
}

func millis(d time.Duration) float64 { return 1000 * d.Seconds() }

func (r regression) fanout(ctx context.Context, folder string) ([]figure, error) {
	return r.frameCosts(ctx, folder, "", "hd-path", "audio")
}

func (r regression) link(ctx context.Context, folder string) ([]figure, error) {
	return r.frameCosts(ctx, folder, "0.7 × moq-relay", "link-hd", "link-small")
}

// frameCosts runs loads of "bench compare". target is for the CPU time.
func (r regression) frameCosts(ctx context.Context, folder, target string, names ...string) ([]figure, error) {
	loads, err := bench.ComparedNamed(names)
	if err != nil {
		return nil, err
	}
	cfg := bench.CompareConfig{
		Relays: []bench.Relay{relayIn(folder, bench.OurConfig)}, Fanout: []string{r.tool, "bench", "fanout"},
		Loads: loads, Protocols: []string{usual}, Schemes: []string{"moqt"}, Rounds: 1,
		Window: 6 * time.Second, Warmup: time.Second, Ramp: 300 * time.Millisecond, Grace: time.Second,
		RelayCPUs: r.serverCPUs, LoadCPUs: r.loadCPUs,
	}
	if r.quick {
		cfg.Window, cfg.Warmup, cfg.Ramp = 500*time.Millisecond, 0, 0
		for i := range loads {
			loads[i].Viewers, loads[i].GroupFrames = 2, 1
			loads[i].Broadcasts = min(loads[i].Broadcasts, 2)
		}
	}
	report, err := bench.Compare(ctx, cfg)
	if err != nil {
		return nil, err
	}
	var figures []figure
	for _, m := range report.Measurements {
		figures = append(figures,
			figure{m.Load.Name + ": CPU per frame, µs", m.FrameCPU, 1, target},
			figure{m.Load.Name + ": median latency, ms", float64(m.Latency.P50) / 1000, 2, ""},
			figure{m.Load.Name + ": frames lost, %", 100 * (1 - m.Share), 0.1, "0"})
	}
	return figures, nil
}

func (r regression) storm(ctx context.Context, folder string) ([]figure, error) {
	defer collectLate(loadMemory)()
	cfg := bench.StormConfig{
		Relay: relayIn(folder, bench.NewerConfig), Tool: []string{r.tool, "bench"}, Scheme: "https", Protocol: usual,
		Load: bench.StormLoad, Viewers: 2000, Ramp: time.Second, Limit: time.Minute, Baseline: true, Rounds: 1,
		RelayCPUs: r.serverCPUs, LoadCPUs: r.loadCPUs,
	}
	if r.quick {
		cfg.Viewers, cfg.Load.Viewers = 10, 3
	}
	report, err := bench.Storm(ctx, cfg)
	if err != nil {
		return nil, err
	}
	round := report.Rounds[0]
	seconds := func(d time.Duration) float64 { return cmp.Or(d, cfg.Limit).Seconds() } // 0 stands for never
	return []figure{
		{"half have joined after, s", seconds(round.Crowd.Half), 0.5, ""},
		{"all have joined after, s", seconds(round.Crowd.All), 0.5, "1.7 × admission off"},
		{"all have joined with admission off, s", seconds(report.Baseline[0].Crowd.All), 0.5, ""},
		{"CPU, s", round.Relay.CPU.Seconds(), 0.05, ""},
		{"frames lost by earlier viewers", float64(round.Watchers.Lost), 1, "0"},
	}, nil
}

func (r regression) archive(ctx context.Context, folder string) ([]figure, error) {
	cfg := mediabench.ArchiveConfig{Broadcasts: 30, History: 100, Config: mediabench.Config{
		Programs: folder, Bitrate: 2000, Duration: 8 * time.Second, Rounds: 1,
		ServerCPUs: r.serverCPUs, LoadCPUs: r.loadCPUs, Progress: io.Discard,
	}}
	if r.quick {
		cfg.Broadcasts, cfg.History = 1, 1
	}
	results, err := mediabench.RunArchive(ctx, cfg)
	if err != nil {
		return nil, err
	}
	got := results[0]
	return []figure{
		{"recording: CPU, cores", got.Cores, 0.01, ""},
		{"recording: memory, MB", float64(got.Memory) / 1e6, 10, ""},
		{"recording: not stored, %", 100 * max(1-got.Stored, 0), 2, "0"},
		{"lost by a kill, s", got.Lost.Seconds(), 0.1, "0"},
		{"30 days: start, ms", millis(got.Start), 20, ""},
		{"30 days: memory, MB", float64(got.IdleMemory) / 1e6, 10, ""},
		{"30 days: CPU of a retention pass, ms", millis(got.IdleCPU), 20, ""},
		{"30 days: list one broadcast, ms", millis(got.List), 0.5, "1"},
	}, nil
}

// meter simulates a quarter of the target fleet, so that a slow core can carry it, and scales the figures up.
func (r regression) meter(ctx context.Context, folder string) (figures []figure, err error) {
	cfg := meterbench.Config{
		Program: filepath.Join(folder, controlProgram), CPUs: r.serverCPUs, Size: meterbench.TargetSize / 4,
	}
	warmup, window := meterbench.Warmup, 12*time.Second
	if r.quick {
		cfg.Size, warmup, window = 20, 0, time.Second
	}
	scale := meterbench.TargetSize / float64(cfg.Size)
	err = meterbench.With(ctx, cfg, func(f *meterbench.Fleet) error {
		cores, err := f.Meter(ctx, warmup, window, f.CPU)
		figures = []figure{
			{"cores per 1,000 agents", scale * cores, 0.01, fmt.Sprint(meterbench.TargetCores)},
			{"calls answered with 503", float64(f.Postponed.Load()), 1, "0"},
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	cfg.Size = min(cfg.Size, 50) // booking a month takes far longer than its reports
	scale = meterbench.TargetSize / float64(cfg.Size)
	err = meterbench.With(ctx, cfg, func(f *meterbench.Fleet) error {
		reports, err := f.ReportMonth(ctx)
		target := fmt.Sprint(meterbench.TargetReport.Seconds())
		for _, report := range reports {
			name := "a month " + report.Query + ", s per 1,000 accounts"
			figures = append(figures, figure{name, scale * report.Took.Seconds(), 0.02, target})
		}
		return err
	})
	return figures, err
}

// slowLines are the paths of the browser tests in test/long/lines and test/long/playback, each with a stream that fits.
var slowLines = []struct {
	name       string
	stream     bench.PathRow
	rtt        time.Duration
	mbits      float64
	queue      int
	lateTarget string
}{
	{"fixed 750", bench.PathRow{Mbits: 0.55}, 40 * time.Millisecond, 0.75, 18_750, ""},
	{"mobile 850", bench.PathRow{Mbits: 0.55, Loss: 0.005}, 100 * time.Millisecond, 0.85, 48_000, ""},
	{"2 % loss", bench.PathRow{Mbits: 3, Loss: 0.02}, 80 * time.Millisecond, 0, 0, "3"},
}

func (r regression) lines(ctx context.Context, folder string) (figures []figure, err error) {
	defer collectLate(pathMemory)()
	for _, line := range slowLines {
		cfg := bench.PathConfig{
			Relays: []bench.Relay{relayIn(folder, bench.NewerConfig)}, Scheme: "https", Protocol: usual,
			Rows: []bench.PathRow{line.stream}, RTTs: []time.Duration{line.rtt}, Bottleneck: line.mbits, Queue: line.queue,
			Warmup: time.Second, Window: 8 * time.Second, AtOnce: 1,
		}
		if r.quick {
			cfg.Warmup, cfg.Window = 0, time.Second
		}
		report, err := bench.BadPaths(ctx, cfg)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", line.name, err)
		}
		m := report.Measurements[0]
		if m.Frames == 0 {
			return nil, fmt.Errorf("%s: every frame was late on a clean path, too", line.name)
		}
		figures = append(figures,
			figure{line.name + ": median latency, ms", millis(m.Median), 5, ""},
			figure{line.name + ": 95th percentile, ms", millis(m.P95), 10, ""},
			figure{line.name + ": frames later than 500 ms, %", 100 * (1 - m.InTime), 1, line.lateTarget})
	}
	return figures, nil
}
