package benchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

const benchCompareAbout = `Compares relays under the same loads, in several rounds: the moqmesh-relay beside this
program, and moq-relay and moq-relay-0.14.12 if the folder of --peers has them. moq-relay
also runs at its best settings, as moq-relay-tuned and moq-relay-uring. With
--protocols moq-transport-18, moq-relay-ietf takes part too. Writes
the report as JSON, Markdown and SVG, and prints the table. Needs taskset.
docs/internals/benchmarking.md explains the figures.
`

// benchCompareMain is "moqmesh bench compare".
func benchCompareMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench compare", benchCompare(ctx, args, std))
}

func benchCompare(ctx context.Context, args []string, std cli.Streams) error {
	cfg := bench.CompareConfig{Progress: std.Err, Ramp: 300 * time.Millisecond, Grace: 200 * time.Millisecond, Floor: true}
	var loads, relays []string
	where, out, quick := programs{peers: os.Getenv("MOQ_PEERS")}, "", false
	f := cli.NewFlags("moqmesh bench compare", "", benchCompareAbout)
	f.StringVar(&where.peers, "peers", where.peers, "`FOLDER` of the other relays and of moq-load (MOQ_PEERS)")
	f.StringVar(&where.former, "former", "", "`FILE` of another build of moqmesh-relay to compare with, as moqmesh-relay-former")
	f.Var(cli.ListFlag(&cfg.Variant, ""), "variant", "`ARGUMENT` with which our relay runs once more, as moqmesh-relay-variant; repeat it for several")
	f.StringVar(&where.uring, "uring", "", "`FILE` of a moq-relay that was built with io_uring (default: that of --peers, if it was)")
	f.StringVar(&out, "out", "bench/results", "`FOLDER` for the report")
	f.Var(cli.ListFlag(&relays, ","), "relays", "`NAMES` of relays, separated by commas (default: all that are found)")
	f.Var(cli.ListFlag(&cfg.Protocols, ","), "protocols", "protocol `VERSIONS`, separated by commas (default moq-lite-05)")
	f.Var(cli.ListFlag(&loads, ","), "loads", "`NAMES` of loads, separated by commas (default "+strings.Join(CompareLoads(), ", ")+"; MoQ Transport also has audio-objects and sd-objects)")
	f.Var(cli.ListFlag(&cfg.Schemes, ","), "schemes", "`SCHEMES` of URLs, which choose the transports (default moqt,https)")
	f.Var(cli.ListFlag(&cfg.Generators, ","), "generators", "`NAMES` of load generators: fanout, moq-load (default: both; fanout with --quick)")
	f.IntVar(&cfg.Rounds, "rounds", 5, "`NUMBER` of times to measure everything")
	f.DurationVar(&cfg.Window, "duration", 12*time.Second, "`TIME` of each measurement; 4s with --quick")
	f.DurationVar(&cfg.Warmup, "warmup", 500*time.Millisecond, "`TIME` that frames flow before the measurement")
	f.StringVar(&cfg.RelayCPUs, "relay-cpus", "0", "`PROCESSORS` for the relays, as taskset takes them")
	f.StringVar(&cfg.LoadCPUs, "load-cpus", "1", "`PROCESSORS` for the load")
	f.BoolVar(&quick, "quick", false, "skip saturation and the second generator, and run one round unless --rounds is given")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	switch {
	case !quick:
		cfg.Saturate = bench.Shapes[1]
	case !f.Given("rounds"):
		cfg.Rounds = 1
	}
	if quick && !f.Given("duration") {
		cfg.Window = 4 * time.Second
	}
	if err := chooseRows(f, &cfg, loads); err != nil {
		return err
	}
	if err := findPrograms(ctx, f, &cfg, where, relays, quick, std); err != nil {
		return err
	}
	return compareAndWrite(ctx, cfg, out, std)
}

// idleSessions is the number of sessions of the load "idle".
const idleSessions = 500

// CompareLoads are the default of --loads.
func CompareLoads() (names []string) {
	for _, l := range bench.Compared {
		names = append(names, l.Name)
	}
	return append(names, "first-frame", "idle")
}

// chooseRows fills in what is measured on each relay.
func chooseRows(f *cli.FlagSet, cfg *bench.CompareConfig, loads []string) (err error) {
	if len(cfg.Schemes) == 0 {
		cfg.Schemes = []string{"moqt", "https"}
	}
	if _, err := protocol.ParseVersions(cfg.Protocols); err != nil {
		return f.UsageErrorf("--protocols: %w", err)
	}
	if len(cfg.Protocols) == 0 {
		cfg.Protocols = []string{usual}
	}
	for _, name := range cfg.Generators {
		if name != "fanout" && name != "moq-load" {
			return f.UsageErrorf("--generators: unknown generator %q, want fanout or moq-load", name)
		}
	}
	if len(loads) == 0 {
		loads = CompareLoads()
	}
	if cfg.FirstFrame = slices.Contains(loads, "first-frame"); slices.Contains(loads, "idle") {
		cfg.Idle = idleSessions
	}
	loads = slices.DeleteFunc(loads, func(name string) bool { return name == "first-frame" || name == "idle" })
	if cfg.Loads, err = bench.ComparedNamed(loads); err != nil {
		return f.UsageErrorf("--loads: %w, or first-frame or idle", err)
	}
	return nil
}

// compareAndWrite keeps what was measured also when the comparison ends early.
func compareAndWrite(ctx context.Context, cfg bench.CompareConfig, out string, std cli.Streams) error {
	result, err := bench.Compare(ctx, cfg)
	if result == nil || len(result.Measurements)+len(result.FirstFrames)+len(result.Idle) == 0 {
		return err
	}
	writeErr := writeReport(result.Write, out, std)
	fmt.Fprint(std.Out, result.Table())
	return errors.Join(err, writeErr)
}

// programs says where the programs of a comparison are; "" = there is none.
type programs struct {
	peers  string // the folder of other relays and of moq-load
	former string // another build of our relay
	uring  string // a build of moq-relay with io_uring
}

// findPrograms fills in what is run: this program, the relay beside it, and what
// of the others is there. names choose among the relays; none = all.
func findPrograms(ctx context.Context, f *cli.FlagSet, cfg *bench.CompareConfig, where programs, names []string, quick bool, std cli.Streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg.Fanout = []string{self, "bench", "fanout"}
	theirs := filepath.Join(where.peers, "moq-relay")
	tuned, uring := bench.Tuned(theirs, false), bench.Tuned(cmp.Or(where.uring, theirs), true)
	more := []bench.Relay{tuned, uring}
	if ietf := bench.IETF(filepath.Join(where.peers, "moq-relay-ietf")); slices.Equal(cfg.Protocols, []string{bench.IETFProtocol}) {
		more = append(more, ietf)
	} else if slices.Contains(names, ietf.Name) {
		return f.UsageErrorf("--relays: %s needs --protocols %s", ietf.Name, bench.IETFProtocol)
	}
	if cfg.Relays, err = findRelays(f, where.peers, where.former, names, std, more...); err != nil {
		return err
	}
	cfg.Relays = slices.DeleteFunc(cfg.Relays, func(r bench.Relay) bool {
		if r.Name != tuned.Name && r.Name != uring.Name {
			return false
		}
		err := r.Probe(ctx)
		if err != nil {
			why, _, _ := strings.Cut(err.Error(), "\n")
			fmt.Fprintln(std.Err, "left out:", why)
		}
		return err != nil
	})
	asked := slices.Contains(cfg.Generators, "moq-load")
	if asked || !quick && len(cfg.Generators) == 0 {
		if cfg.MoqLoad = secondGenerator(where.peers, std); asked && cfg.MoqLoad == "" {
			return errors.New("--generators: moq-load is not in the folder of --peers")
		}
	}
	return nil
}

// findRelays are the relay beside this program, and what is there of the others.
func findRelays(f *cli.FlagSet, peers, former string, names []string, std cli.Streams, more ...bench.Relay) ([]bench.Relay, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	relays := []bench.Relay{
		ourRelay(self),
		{Name: "moq-relay", Program: filepath.Join(peers, "moq-relay"), Config: bench.NewerConfig},
		{Name: "moq-relay-0.14.12", Program: filepath.Join(peers, "moq-relay-0.14.12"), Config: bench.OlderConfig},
	}
	relays = append(relays, more...)
	if former != "" {
		relays = append(relays, bench.Relay{Name: "moqmesh-relay-former", Program: former, Config: bench.OurConfig})
	}
	if relays, err = relaysNamed(relays, names); err != nil {
		return nil, f.UsageErrorf("--relays: %w", err)
	}
	peerMissing := false
	relays = slices.DeleteFunc(relays, func(r bench.Relay) bool {
		missing := !present(r.Program, std)
		peerMissing = peerMissing || missing && strings.HasPrefix(r.Name, "moq-relay")
		return missing
	})
	if peerMissing {
		fmt.Fprintln(std.Err, "--peers or MOQ_PEERS names the folder of other relays; --relays chooses among them")
	}
	if len(relays) == 0 {
		return nil, errors.New("no relay to measure; \"make build\" puts ours beside this program")
	}
	return relays, nil
}

// secondGenerator is moq-load, or moq-bench in a folder that has only this: both take the same
// arguments. Empty: there is none.
func secondGenerator(peers string, std cli.Streams) string {
	for _, name := range []string{"moq-load", "moq-bench"} {
		program := filepath.Join(peers, name)
		if _, err := os.Stat(program); err == nil {
			return program
		}
	}
	fmt.Fprintln(std.Err, "left out: no moq-load in", peers)
	return ""
}

// relaysNamed picks from all relays; all of them for no names.
func relaysNamed(all []bench.Relay, names []string) (picked []bench.Relay, err error) {
	if len(names) == 0 {
		return all, nil
	}
	var known []string
	for _, r := range all {
		known = append(known, r.Name)
	}
	for _, name := range names {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, fmt.Errorf("unknown relay %q, want one of %s", name, strings.Join(known, ", "))
		}
		picked = append(picked, all[i])
	}
	return picked, nil
}

// present says whether a program is there, and on standard error if not.
func present(program string, std cli.Streams) bool {
	_, err := os.Stat(program)
	if err != nil {
		fmt.Fprintln(std.Err, "left out:", err)
	}
	return err == nil
}
