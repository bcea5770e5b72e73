package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/mediabench"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

const benchHLSAbout = `Starts the moqmesh-hls beside this program with a relay and a publisher, then mediamtx
if it is on the PATH, and has viewers follow both with Low-Latency HLS. Reports what a
viewer costs, and how long the first one waits. Needs ffmpeg and taskset.
docs/internals/benchmarking.md explains the figures.
`

// benchHLSMain is "moqmesh bench hls".
func benchHLSMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(loadMemory)()
	return cli.Report(std, "moqmesh bench hls", benchHLS(ctx, args, std))
}

func benchHLS(ctx context.Context, args []string, std cli.Streams) error {
	var cfg mediabench.HLSConfig
	f := cli.NewFlags("moqmesh bench hls", "", benchHLSAbout)
	f.IntVar(&cfg.Viewers, "viewers", 100, "`NUMBER` of viewers")
	f.DurationVar(&cfg.Part, "part", hlsindex.MinPart, "`DURATION` of a part")
	f.BoolVar(&cfg.TLS, "tls", false, "use HTTP/2 over TLS instead of plain HTTP/1.1")
	switch err := parseMediaBench(f, &cfg.Config, args, std); {
	case err != nil:
		return err
	case cfg.Viewers < 2 || cfg.Viewers > 100_000:
		return f.UsageErrorf("--viewers: want 2 to 100000")
	case cfg.Part == 0 || hlsindex.CheckPart(cfg.Part) != nil:
		return f.UsageErrorf("--part: want %v to %v", hlsindex.MinPart, hlsindex.MinTarget)
	}
	results, err := mediabench.RunHLS(ctx, cfg)
	if len(results) == 0 {
		return err
	}
	_, printErr := fmt.Fprint(std.Out, mediabench.HLSTable(cfg, results))
	return errors.Join(err, printErr)
}

const benchArchiveAbout = `Starts the moqmesh-archive beside this program with a relay, then mediamtx if it is on
the PATH, and has both record the same broadcasts. Reports what that costs, what a kill
loses, and how long it takes to list 30 days. Needs ffmpeg and taskset, and writes to the
temporary folder. docs/internals/benchmarking.md explains the figures.
`

// benchArchiveMain is "moqmesh bench archive".
func benchArchiveMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench archive", benchArchive(ctx, args, std))
}

func benchArchive(ctx context.Context, args []string, std cli.Streams) error {
	var cfg mediabench.ArchiveConfig
	f := cli.NewFlags("moqmesh bench archive", "", benchArchiveAbout)
	f.IntVar(&cfg.Broadcasts, "broadcasts", 100, "`NUMBER` of broadcasts that are recorded at a time")
	f.IntVar(&cfg.History, "history", 100, "`NUMBER` of broadcasts that have 30 days of recordings")
	switch err := parseMediaBench(f, &cfg.Config, args, std); {
	case err != nil:
		return err
	case min(cfg.Broadcasts, cfg.History) < 1 || cfg.Broadcasts > 2000:
		return f.UsageErrorf("want --broadcasts from 1 to 2000, and --history from 1")
	}
	results, err := mediabench.RunArchive(ctx, cfg)
	if len(results) == 0 {
		return err
	}
	_, printErr := fmt.Fprint(std.Out, mediabench.ArchiveTable(cfg, results))
	return errors.Join(err, printErr)
}

// parseMediaBench adds the flags that both benchmarks have, reads the command line, and finds the programs.
func parseMediaBench(f *cli.FlagSet, cfg *mediabench.Config, args []string, std cli.Streams) error {
	f.IntVar(&cfg.Bitrate, "kbps", 2000, "bitrate of the video, as a `NUMBER` of kbit/s")
	f.DurationVar(&cfg.Duration, "duration", 16*time.Second, "`TIME` of a measurement")
	f.IntVar(&cfg.Rounds, "rounds", 1, "`NUMBER` of rounds, each on fresh servers")
	f.StringVar(&cfg.Mediamtx, "mediamtx", "mediamtx", "`FILE` of mediamtx; empty = leave it out")
	f.StringVar(&cfg.ServerCPUs, "server-cpus", "0", "`PROCESSORS` for the server, as taskset takes them")
	f.StringVar(&cfg.LoadCPUs, "load-cpus", "1", "`PROCESSORS` for everything else")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	if cfg.Bitrate < 1 || cfg.Rounds < 1 || cfg.Duration < 2*time.Second {
		return f.UsageErrorf("want --kbps and --rounds from 1, and --duration from 2s")
	}
	self, err := os.Executable()
	if cfg.Programs, cfg.Progress = filepath.Dir(self), std.Err; err != nil || cfg.Mediamtx == "" {
		return err
	}
	if cfg.Mediamtx, err = exec.LookPath(cfg.Mediamtx); err != nil {
		_, _ = fmt.Fprintln(std.Err, "left out:", err)
		return nil
	}
	cfg.Mediamtx, err = filepath.Abs(cfg.Mediamtx)
	return err
}
