// Package benchcmd is "moqmesh bench": the flags and reports of the benchmarks.
package benchcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/mediacmd"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Command is "moqmesh bench".
var Command = cli.Command{Name: "bench", Summary: "measure relays under load", Main: benchMain}

// loadMemory is how much memory the load takes before it collects garbage, in
// bytes. A collection holds up every frame that arrives meanwhile, for 20 ms on
// a core that is half busy, which would count against the relay.
const loadMemory = 2 << 30

// benchMain is "moqmesh bench".
func benchMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "fanout", Summary: "load any relay with one publisher and many viewers", Main: benchFanoutMain},
		{Name: "compare", Summary: "compare several relays and write a report", Main: benchCompareMain},
		{Name: "regress", Summary: "compare this build with a release, and fail if it is worse", Main: benchRegressMain},
		{Name: "capacity", Summary: "find how many viewers a relay serves on one core", Main: benchCapacityMain},
		{Name: "path", Summary: "compare relays by a live stream over bad networks", Main: benchPathMain},
		{Name: "failover", Summary: "break meshes, and measure what a viewer sees", Main: benchFailoverMain},
		{Name: "storm", Summary: "let thousands of viewers arrive at once, or more than a relay can serve", Main: benchStormMain},
		{Name: "arrive", Summary: "be the viewers of a storm, who try again when refused", Main: benchArriveMain},
		{Name: "hls", Summary: "compare the HLS server with mediamtx", Main: benchHLSMain},
		{Name: "archive", Summary: "measure recording, beside mediamtx", Main: benchArchiveMain},
		{Name: "hold", Summary: "keep many sessions open, idle or watching", Main: benchHoldMain},
		{Name: "soak", Summary: "fill a relay with sessions, some of which stop reading", Main: benchSoakMain},
	}
	return cli.Dispatch(ctx, "moqmesh bench", list, args, std)
}

const benchFanoutAbout = `Publishes generated frames through a relay to many viewers, each with a session of
its own, and reports what arrived, how late, and what it cost the relay.
` + mediacmd.ConnectAbout

// benchFanoutMain is "moqmesh bench fanout".
func benchFanoutMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(loadMemory)()
	return cli.Report(std, "moqmesh bench fanout", benchFanout(ctx, args, std))
}

// collectLate puts garbage collections off until so many bytes are in use, and
// returns what puts that back.
func collectLate(memory int64) (restore func()) {
	percent, limit := debug.SetGCPercent(-1), debug.SetMemoryLimit(memory)
	return func() {
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	}
}

func benchFanout(ctx context.Context, args []string, std cli.Streams) error {
	var cfg bench.FanoutConfig
	asJSON := false
	f := cli.NewFlags("moqmesh bench fanout", "[URL]", benchFanoutAbout)
	conn := mediacmd.AddConnection(f)
	f.StringVar(&conn.URL, "relay", "", "`URL` of the relay, the same as --connect")
	f.StringVar(&cfg.Ingest, "ingest", "", "`URL` of another relay to publish to, from which the viewers' relay pulls")
	f.IntVar(&cfg.PID, "pid", 0, "process `ID` of the relay, to measure its CPU and memory")
	f.IntVar(&cfg.IngestPID, "ingest-pid", 0, "process `ID` of the relay of --ingest, to add its CPU and memory")
	f.Float64Var(&cfg.Load.Rate, "rate", 10, "`FRAMES` a second")
	f.SizeVar(&cfg.Load.FrameBytes, "frame-size", 300, "`BYTES` of a frame's payload")
	f.IntVar(&cfg.Load.GroupFrames, "group-size", 1, "`FRAMES` in a group")
	f.IntVar(&cfg.Load.Viewers, "viewers", 100, "`NUMBER` of viewers")
	f.IntVar(&cfg.Load.Broadcasts, "broadcasts", 0, "`NUMBER` of broadcasts that are each watched once; a multiple of --viewers (default: one that all watch)")
	f.BoolVar(&cfg.Load.ObjectStreams, "object-streams", false, "send each frame on a stream of its own; needs a --protocol of MoQ Transport")
	f.BoolVar(&cfg.Load.Paths, "paths", false, "put the publisher behind 20 Mbit/s and each viewer behind 50, with 20 ms of round trip each")
	f.DurationVar(&cfg.Window, "duration", 10*time.Second, "`TIME` to measure")
	f.DurationVar(&cfg.Warmup, "warmup", 2*time.Second, "`TIME` that frames flow before the measurement")
	f.DurationVar(&cfg.Ramp, "ramp", time.Second, "connect the viewers over this `TIME`")
	f.DurationVar(&cfg.Grace, "grace", time.Second, "longest `TIME` to wait for late frames")
	f.StringVar(&cfg.Path, "broadcast", "", "`PATH` to publish under (default: a new one)")
	f.BoolVar(&asJSON, "json", false, "print everything as JSON")
	t, err := parseTarget(ctx, f, conn, args)
	if err != nil {
		return err
	}
	cfg.URL, cfg.Dial, cfg.Protocol = t.url, t.dial, t.protocol
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	result, err := bench.Fanout(ctx, cfg)
	if err != nil {
		return err
	}
	if asJSON {
		return json.NewEncoder(std.Out).Encode(result)
	}
	return result.Print(std.Out)
}

// benchTarget is a relay to load, whom to trust there and what to speak.
type benchTarget struct {
	url      string
	dial     transport.DialConfig
	protocol string
}

// parseTarget reads a target from the arguments and flags of a command.
func parseTarget(ctx context.Context, f *cli.FlagSet, conn *mediacmd.Connection, args []string) (t benchTarget, err error) {
	rest, err := f.ParseArgs(args, 1)
	if err != nil {
		return t, err
	}
	if rest, err = conn.Take(rest); err != nil {
		return t, err
	}
	if len(rest) > 0 {
		return t, f.UsageErrorf("%q is not a URL", rest[0])
	}
	if t.protocol, err = oneProtocol(f, conn.Protocols); err != nil {
		return t, err
	}
	if t.url, err = conn.Target(); err != nil {
		return t, err
	}
	t.dial, err = conn.Dial(ctx)
	return t, err
}

// usual is the protocol to measure with unless told: the newest that all relays we
// compare with speak.
const usual = "moq-lite-05"

// oneProtocol is the protocol to measure with.
func oneProtocol(f *cli.FlagSet, names []string) (string, error) {
	if len(names) > 1 {
		return "", f.UsageErrorf("--protocol: one version at a time")
	}
	if _, err := protocol.ParseVersions(names); err != nil {
		return "", f.UsageErrorf("--protocol: %w", err)
	}
	return append(names, usual)[0], nil
}

// writeReport has a report written to a folder, and says on standard error where it is.
func writeReport(write func(dir string) (file string, err error), dir string, std cli.Streams) error {
	file, err := write(dir)
	if err == nil {
		fmt.Fprintln(std.Err, "wrote", file)
	}
	return err
}
