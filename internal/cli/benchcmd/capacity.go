package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
)

const benchCapacityAbout = `Finds how many viewers a relay serves on one core without losing a frame: more after
each run without loss, fewer after any other. Measures the moqmesh-relay beside this
program, and in turn with it the relays in the folder of --peers. Takes 4 minutes for
each relay. Needs taskset. docs/internals/benchmarking.md explains the figures.
`

// benchCapacityMain is "moqmesh bench capacity".
func benchCapacityMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench capacity", benchCapacity(ctx, args, std))
}

func benchCapacity(ctx context.Context, args []string, std cli.Streams) error {
	cfg := bench.CapacityConfig{Progress: std.Err}
	var relays, protocols []string
	peers, former, load, out, from := os.Getenv("MOQ_PEERS"), "", "", "", 0
	f := cli.NewFlags("moqmesh bench capacity", "", benchCapacityAbout)
	f.StringVar(&peers, "peers", peers, "`FOLDER` of the other relays (MOQ_PEERS)")
	f.StringVar(&former, "former", "", "`FILE` of another build of moqmesh-relay to compare with, as moqmesh-relay-former")
	f.Var(cli.ListFlag(&relays, ","), "relays", "`NAMES` of relays, separated by commas (default: all that are found)")
	f.StringVar(&out, "out", "", "`FOLDER` for the report (default: only print it)")
	f.StringVar(&load, "load", "hd", "`NAME` of the load: chat, audio, sd or hd")
	f.Var(cli.ListFlag(&protocols, ","), "protocol", "protocol `VERSION` (default moq-lite-05)")
	f.StringVar(&cfg.Scheme, "scheme", "moqt", "`SCHEME` of the URL: moqt for raw QUIC, https for WebTransport")
	f.IntVar(&from, "viewers", 100, "`NUMBER` of viewers in the first run")
	f.IntVar(&cfg.Runs, "runs", 16, "`NUMBER` of measurements of each relay")
	f.DurationVar(&cfg.Window, "duration", 10*time.Second, "`TIME` of each measurement")
	f.DurationVar(&cfg.Warmup, "warmup", 3*time.Second, "`TIME` that frames flow before the measurement")
	f.StringVar(&cfg.RelayCPUs, "relay-cpus", "0", "`PROCESSORS` for the relays, numbered from 0, such as 0 or 2-3 (default 0)")
	f.StringVar(&cfg.LoadCPUs, "load-cpus", "1", "`PROCESSORS` for the load generator, numbered from 0")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	loads, err := bench.LoadsNamed([]string{load})
	if err != nil {
		return f.UsageErrorf("--load: %w", err)
	}
	cfg.Load = loads[0]
	cfg.Load.Viewers = from
	if cfg.Protocol, err = oneProtocol(f, protocols); err != nil {
		return err
	}
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	if err := checkProcessors(ctx, f, cfg, std); err != nil {
		return err
	}
	if out != "" { // fail now, not after the search
		if err := os.MkdirAll(out, 0o755); err != nil {
			return fmt.Errorf("--out: %w", err)
		}
	}
	if cfg.Relays, err = findRelays(f, peers, former, relays, std); err != nil {
		return err
	}
	if len(cfg.Relays) < len(relays) {
		return errors.New("not all of --relays were found")
	}
	return searchAndWrite(ctx, cfg, out, std)
}

// checkProcessors lets taskset try the lists of processors.
func checkProcessors(ctx context.Context, f *cli.FlagSet, cfg bench.CapacityConfig, std cli.Streams) error {
	for _, flag := range [][2]string{{"relay-cpus", cfg.RelayCPUs}, {"load-cpus", cfg.LoadCPUs}} {
		if flag[1] == "" {
			continue
		}
		var refused *exec.ExitError
		if err := exec.CommandContext(ctx, "taskset", "-c", flag[1], "true").Run(); errors.As(err, &refused) {
			return f.UsageErrorf("--%s %q: want processors of this machine, numbered from 0, such as 0 or 2-3", flag[0], flag[1])
		} else if err != nil {
			return err
		}
	}
	if cfg.RelayCPUs == cfg.LoadCPUs {
		fmt.Fprintln(std.Err, "relay and load generator share their processors, so the result will be too low")
	}
	return nil
}

// searchAndWrite keeps what was measured also when the search ends early.
func searchAndWrite(ctx context.Context, cfg bench.CapacityConfig, out string, std cli.Streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg.Fanout = []string{self, "bench", "fanout"}
	result, err := bench.Capacity(ctx, cfg)
	if result == nil || len(result.Relays[0].Steps) == 0 {
		return err
	}
	fmt.Fprint(std.Out, result.Table())
	if out != "" {
		err = errors.Join(err, writeReport(result.Write, out, std))
	}
	return err
}
