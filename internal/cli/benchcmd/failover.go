package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
)

const benchFailoverAbout = `Breaks meshes of real relays and prints the worst that viewers at two relays see of video
and audio: the longest gap, and frames lost or repeated. Links are UDP proxies with 20 ms
each way. The meshes are:

  ours       the moqmesh-relay beside this program
  protected  the same, with the broadcast pulled over two routes
  moq-relay  that of the folder --peers, or any relay that reads its configuration
  mixed      moq-relay, but ours directly below the fault
  former     the moqmesh-relay of --former

docs/internals/benchmarking.md explains the scenarios and the figures.
`

// benchFailoverMain is "moqmesh bench failover".
func benchFailoverMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench failover", benchFailover(ctx, args, std))
}

func benchFailover(ctx context.Context, args []string, std cli.Streams) (err error) {
	cfg := bench.FailoverConfig{Progress: std.Err}
	var meshes []string
	peers, former, out, asJSON := os.Getenv("MOQ_PEERS"), "", "", false
	f := cli.NewFlags("moqmesh bench failover", "", benchFailoverAbout)
	f.Var(cli.ListFlag(&cfg.Scenarios, ","), "scenarios", "`NAMES`, separated by commas (default all): "+strings.Join(bench.Scenarios(), ", "))
	f.Var(cli.ListFlag(&meshes, ","), "meshes", "`NAMES` of meshes, separated by commas (default: all whose programs are found)")
	f.IntVar(&cfg.Runs, "runs", 5, "`NUMBER` of times to measure everything")
	f.IntVar(&cfg.AtOnce, "at-once", 1, "`NUMBER` of meshes to run at a time")
	f.DurationVar(&cfg.Watch, "watch", 15*time.Second, "least `TIME` to watch after a fault; longer until the stream is back")
	f.StringVar(&peers, "peers", peers, "`FOLDER` with moq-relay (MOQ_PEERS)")
	f.StringVar(&former, "former", "", "`FILE` of another build of moqmesh-relay to compare with")
	f.StringVar(&out, "out", "", "`FOLDER` to write the report to, as JSON and Markdown")
	f.BoolVar(&asJSON, "json", false, "print everything as JSON")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	if cfg.Tool, err = os.Executable(); err != nil {
		return err
	}
	if cfg.Meshes, err = meshesNamed(ourRelay(cfg.Tool), peers, former, meshes); err == nil {
		err = cfg.Check()
	}
	if err != nil {
		return f.UsageErrorf("%w", err)
	}
	cfg.Meshes = slices.DeleteFunc(cfg.Meshes, func(m bench.Mesh) bool {
		return !present(m.Relay.Program, std) || m.Below.Program != "" && !present(m.Below.Program, std)
	})
	result, err := bench.Failover(ctx, cfg)
	if result == nil || len(result.Runs) == 0 {
		return err
	}
	if asJSON {
		err = errors.Join(err, json.NewEncoder(std.Out).Encode(result))
	} else {
		fmt.Fprint(std.Out, result.Table())
	}
	if out != "" {
		err = errors.Join(err, writeReport(result.Write, out, std))
	}
	return err
}

// meshesNamed picks from the meshes that we know; all of them for no names.
func meshesNamed(ours bench.Relay, peers, former string, names []string) (picked []bench.Mesh, err error) {
	other := bench.Relay{Name: "moq-relay", Program: filepath.Join(peers, "moq-relay"), Config: bench.NewerConfig}
	all := []bench.Mesh{
		{Name: "ours", Relay: ours}, {Name: "protected", Relay: ours, Protected: true},
		{Name: "moq-relay", Relay: other}, {Name: "mixed", Relay: other, Below: ours},
	}
	if former != "" {
		all = append(all, bench.Mesh{Name: "former", Relay: bench.Relay{Name: "moqmesh-relay-former", Program: former, Config: bench.OurConfig}})
	}
	for _, name := range names {
		if !slices.ContainsFunc(all, func(m bench.Mesh) bool { return m.Name == name }) {
			return nil, fmt.Errorf("--meshes: unknown mesh %q, want ours, protected, moq-relay, mixed or, with --former, former", name)
		}
	}
	return slices.DeleteFunc(all, func(m bench.Mesh) bool { return len(names) > 0 && !slices.Contains(names, m.Name) }), nil
}
