package benchcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/mediacmd"
)

const benchStormAbout = `Starts the moqmesh-relay beside this program with its default admission, seats some
viewers, and lets a crowd arrive that tries again when it is refused. Reports when the
crowd is in, and what the first viewers noticed. Needs taskset and nice.
docs/internals/benchmarking.md explains the figures.
`

const browsersHelp = "viewers cannot read when to return after a refused handshake, as in browsers"

// benchStormMain is "moqmesh bench storm".
func benchStormMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(loadMemory)()
	return cli.Report(std, "moqmesh bench storm", benchStorm(ctx, args, std))
}

func benchStorm(ctx context.Context, args []string, std cli.Streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg := bench.StormConfig{Relay: ourRelay(self), Protocol: usual, Load: bench.StormLoad, Progress: std.Err, Tool: []string{self, "bench"}}
	cfg.Relay.Config = bench.NewerConfig
	program, out, watchers := "", "", 0
	f := cli.NewFlags("moqmesh bench storm", "", benchStormAbout)
	f.IntVar(&cfg.Viewers, "viewers", 5000, "`NUMBER` of viewers who arrive; with --overload, up to twice the capacity")
	f.IntVar(&watchers, "watchers", cfg.Load.Viewers, "`NUMBER` of viewers who watch before; 20 with --overload")
	f.DurationVar(&cfg.Ramp, "ramp", time.Second, "the viewers arrive over this `TIME`")
	f.DurationVar(&cfg.Limit, "duration", 45*time.Second, "longest `TIME` of a round")
	f.BoolVar(&cfg.Overload, "overload", false, "play hd to more viewers than the relay can serve, which is slowed down for this")
	f.BoolVar(&cfg.Browsers, "browsers", false, browsersHelp)
	f.BoolVar(&cfg.Baseline, "baseline", false, "repeat each round with admission off, and compare the times")
	f.IntVar(&cfg.Rounds, "rounds", 1, "`NUMBER` of storms, each on a fresh relay")
	f.StringVar(&cfg.Scheme, "scheme", "https", "`SCHEME` of the viewers' URL: moqt or https")
	f.StringVar(&program, "program", "", "`FILE` of another build of moqmesh-relay to measure instead")
	f.StringVar(&cfg.RelayCPUs, "relay-cpus", "0", "`PROCESSORS` for the relay, as taskset takes them")
	f.StringVar(&cfg.LoadCPUs, "load-cpus", "1", "`PROCESSORS` for the load")
	f.StringVar(&out, "out", "", "also write the report to this `FOLDER`")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	if cfg.Relay.Program = cmp.Or(program, cfg.Relay.Program); cfg.Overload {
		if cfg.Load = bench.OverloadLoad; !f.Given("viewers") {
			cfg.Viewers = 0
		}
	}
	if f.Given("watchers") {
		cfg.Load.Viewers = watchers
	}
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	result, err := bench.Storm(ctx, cfg)
	if result == nil || len(result.Rounds) == 0 {
		return err
	}
	if out != "" {
		err = errors.Join(err, writeReport(result.Write, out, std))
	}
	_, printErr := fmt.Fprint(std.Out, result.Table())
	return errors.Join(err, printErr)
}

const benchArriveAbout = `Is the crowd of "moqmesh bench storm": viewers who arrive at once and try again when they
are refused. Prints their counts as a line of JSON four times a second, until you
interrupt it.
` + mediacmd.ConnectAbout

// benchArriveMain is "moqmesh bench arrive".
func benchArriveMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(loadMemory)()
	return cli.Report(std, "moqmesh bench arrive", benchArrive(ctx, args, std))
}

func benchArrive(ctx context.Context, args []string, std cli.Streams) error {
	var cfg bench.HoldConfig
	f := cli.NewFlags("moqmesh bench arrive", "[URL]", benchArriveAbout)
	conn := mediacmd.AddConnection(f)
	f.IntVar(&cfg.Sessions, "viewers", 100, "`NUMBER` of viewers")
	f.DurationVar(&cfg.Ramp, "ramp", time.Second, "they arrive over this `TIME`")
	f.BoolVar(&cfg.Browsers, "browsers", false, browsersHelp)
	f.StringVar(&cfg.Watch, "watch", "", "`PATH` of the broadcast")
	t, err := parseTarget(ctx, f, conn, args)
	if err != nil {
		return err
	}
	cfg.URL, cfg.Dial, cfg.Protocol = t.url, t.dial, t.protocol
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	lines := json.NewEncoder(std.Out)
	var printErr error
	err = bench.Arrive(ctx, cfg, func(a bench.Arrivals) {
		if printErr = lines.Encode(a); printErr != nil {
			stop()
		}
	})
	return errors.Join(err, printErr)
}
