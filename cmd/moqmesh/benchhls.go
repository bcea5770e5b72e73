package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/mediabench"
)

const benchHLSAbout = `Starts the moqmesh-hls beside this program with a relay and a publisher, then mediamtx
if it is on the PATH, and has viewers follow both with Low-Latency HLS. Reports what a
viewer costs, and how long the first one waits. Needs ffmpeg and taskset.
bench/README.md explains the figures.
`

// benchHLSMain is "moqmesh bench hls".
func benchHLSMain(ctx context.Context, args []string, std streams) int {
	defer collectLate(loadMemory)()
	return report(std, "moqmesh bench hls", benchHLS(ctx, args, std))
}

func benchHLS(ctx context.Context, args []string, std streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg := mediabench.Config{Programs: filepath.Dir(self), Progress: std.err}
	f := newFlags("moqmesh bench hls", "", benchHLSAbout)
	f.IntVar(&cfg.Viewers, "viewers", 100, "`NUMBER` of viewers")
	f.DurationVar(&cfg.Part, "part", hlsindex.MinPart, "`DURATION` of a part")
	f.IntVar(&cfg.Bitrate, "kbps", 2000, "bitrate of the video, as a `NUMBER` of kbit/s")
	f.BoolVar(&cfg.TLS, "tls", false, "use HTTP/2 over TLS instead of plain HTTP/1.1")
	f.DurationVar(&cfg.Duration, "duration", 16*time.Second, "`TIME` of a measurement")
	f.IntVar(&cfg.Rounds, "rounds", 1, "`NUMBER` of rounds, each on fresh servers")
	f.StringVar(&cfg.Mediamtx, "mediamtx", "mediamtx", "`FILE` of mediamtx; empty = leave it out")
	f.StringVar(&cfg.ServerCPUs, "server-cpus", "0", "`PROCESSORS` for the server, as taskset takes them")
	f.StringVar(&cfg.LoadCPUs, "load-cpus", "1", "`PROCESSORS` for everything else")
	if _, err := f.parse(args, 0); err != nil {
		return err
	}
	switch {
	case cfg.Viewers < 2 || cfg.Viewers > 100_000:
		return f.wrong("--viewers: want 2 to 100000")
	case cfg.Part == 0 || hlsindex.CheckPart(cfg.Part) != nil:
		return f.wrong("--part: want %v to %v", hlsindex.MinPart, hlsindex.MinTarget)
	case cfg.Bitrate < 1 || cfg.Rounds < 1 || cfg.Duration < 2*time.Second:
		return f.wrong("want --kbps and --rounds from 1, and --duration from 2s")
	}
	if cfg.Mediamtx != "" {
		if cfg.Mediamtx, err = exec.LookPath(cfg.Mediamtx); err != nil {
			_, _ = fmt.Fprintln(std.err, "left out:", err)
		} else if cfg.Mediamtx, err = filepath.Abs(cfg.Mediamtx); err != nil {
			return err
		}
	}
	results, err := mediabench.Run(ctx, cfg)
	if len(results) == 0 {
		return err
	}
	_, printErr := fmt.Fprint(std.out, mediabench.Table(cfg, results))
	return errors.Join(err, printErr)
}
