package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
)

const benchPathAbout = `Plays a live stream to a viewer behind a bad network and measures how late the
frames arrive. Without a URL it starts and compares several relays: the moqmesh-relay
beside this program, and moq-relay and moq-relay-0.14.12 if the folder of --peers has
them. The network is a UDP proxy on this machine that delays, queues and loses packets.
Trusts every certificate. docs/internals/benchmarking.md explains the figures.
With --open it measures nothing, but keeps the first of the paths open to the relay at
URL, for a browser or another viewer of your own, until you interrupt it.
`

// pathMemory is what loadMemory is for other loads. Here one viewer is not worth as much.
const pathMemory = 512 << 20

// benchPathMain is "moqmesh bench path".
func benchPathMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(pathMemory)()
	return cli.Report(std, "moqmesh bench path", benchPath(ctx, args, std))
}

func benchPath(ctx context.Context, args []string, std cli.Streams) error {
	cfg := bench.PathConfig{Progress: std.Err, Rows: bench.PathRows, RTTs: []time.Duration{20 * time.Millisecond, 80 * time.Millisecond, 150 * time.Millisecond}}
	var protocols, relays []string
	peers, former, out, open, asJSON := os.Getenv("MOQ_PEERS"), "", "", false, false
	f := cli.NewFlags("moqmesh bench path", "[URL]", benchPathAbout)
	f.Var((*pathRows)(&cfg.Rows), "rows", "`MBITS/PERCENT` of each stream: its bitrate and the packets lost on the way to the viewer")
	f.Var((*durations)(&cfg.RTTs), "rtts", "round-trip `TIMES` of the paths")
	f.Float64Var(&cfg.Burst, "burst", 0, "average `NUMBER` of packets lost in a row (default: each is lost independently)")
	f.Float64Var(&cfg.Bottleneck, "bottleneck", 0, "limit the path to this rate in `MBITS` a second")
	f.SizeVar(&cfg.Queue, "queue", 64<<10, "`BYTES` that can wait at the bottleneck")
	f.Float64Var(&cfg.Then, "then", 0, "change the bottleneck to `MBITS` a second halfway through, and measure how long the relay takes to find it")
	f.IntVar(&cfg.Beside, "beside", 0, "`NUMBER` of greedy downloads (New Reno) that share the bottleneck")
	f.DurationVar(&cfg.Window, "duration", 30*time.Second, "`TIME` to measure each path")
	f.DurationVar(&cfg.Warmup, "warmup", 2*time.Second, "`TIME` that frames flow before the measurement")
	f.IntVar(&cfg.AtOnce, "at-once", 1, "`NUMBER` of measurements to run at a time, fewer if the machine is too slow")
	f.StringVar(&cfg.Scheme, "scheme", "moqt", "transport to relays that are started: `SCHEME` moqt (raw QUIC) or https (WebTransport)")
	f.Var(cli.ListFlag(&protocols, ""), "protocol", "`VERSION` to speak (default moq-lite-05)")
	f.StringVar(&peers, "peers", peers, "`FOLDER` of the other relays (MOQ_PEERS)")
	f.StringVar(&former, "former", "", "`FILE` of another build of moqmesh-relay to compare with, as moqmesh-relay-former")
	f.Var(cli.ListFlag(&relays, ","), "relays", "`NAMES` of relays, separated by commas (default: all that are found)")
	f.BoolVar(&open, "open", false, "keep the first path open for viewers of your own")
	f.StringVar(&out, "out", "", "`FOLDER` to write the report to, as JSON and Markdown")
	f.BoolVar(&asJSON, "json", false, "print everything as JSON")
	rest, err := f.ParseArgs(args, 1)
	if err != nil {
		return err
	}
	if cfg.Protocol, err = oneProtocol(f, protocols); err != nil {
		return err
	}
	if len(rest) > 0 {
		cfg.URL = rest[0]
	} else if open {
		return f.UsageErrorf("--open needs the URL of a relay")
	} else if cfg.Relays, err = findRelays(f, peers, former, relays, std); err != nil {
		return err
	}
	if open && cfg.Then > 0 {
		return f.UsageErrorf("--then needs a measurement, and --open makes none")
	}
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	warnOfIgnored(f, cfg, open, std)
	if !open {
		return pathsAndWrite(ctx, cfg, out, asJSON, std)
	}
	return bench.OpenPath(ctx, cfg, func(addr string) {
		rate := "no rate limit"
		if cfg.Bottleneck > 0 {
			rate = fmt.Sprintf("%v Mbit/s", cfg.Bottleneck)
		}
		fmt.Fprintf(std.Err, "open with a round trip of %v (--rtts), %.6g %% loss (--rows) and %s (--bottleneck); connect with moqt:// or https://\n",
			cfg.RTTs[0], 100*cfg.Rows[0].Loss, rate)
		fmt.Fprintln(std.Out, addr)
	})
}

// warnOfIgnored names the options that were given and have no effect.
func warnOfIgnored(f *cli.FlagSet, cfg bench.PathConfig, open bool, std cli.Streams) {
	ignored := func(applies bool, when string, names ...string) {
		for _, name := range names {
			if applies && f.Given(name) {
				fmt.Fprintf(std.Err, "--%s has no effect %s\n", name, when)
			}
		}
	}
	ignored(cfg.Bottleneck == 0, "without --bottleneck", "queue")
	ignored(cfg.Burst <= 1, "unless it is above 1", "burst")
	ignored(cfg.URL != "", "with a URL", "scheme", "peers", "former", "relays")
	ignored(open, "with --open", "beside", "duration", "warmup", "at-once", "protocol", "out", "json")
}

// pathsAndWrite keeps what was measured also when the rest fails.
func pathsAndWrite(ctx context.Context, cfg bench.PathConfig, out string, asJSON bool, std cli.Streams) error {
	result, err := bench.BadPaths(ctx, cfg)
	if result == nil || len(result.Measurements) == 0 {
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

// pathRows is a flag such as "1.4/0.5,6/2": Mbit/s of a stream and percent of its packets.
type pathRows []bench.PathRow

func (r *pathRows) Set(s string) error {
	*r = nil
	for part := range strings.SplitSeq(s, ",") {
		rate, loss, _ := strings.Cut(part, "/")
		mbits, err := strconv.ParseFloat(strings.TrimSpace(rate), 64)
		percent, err2 := strconv.ParseFloat(strings.TrimSpace(loss), 64)
		if err != nil || err2 != nil {
			return errors.New("want Mbit/s and the percentage lost, such as 3/0.5,6/2")
		}
		*r = append(*r, bench.PathRow{Mbits: mbits, Loss: percent / 100})
	}
	return nil
}

func (r *pathRows) String() string {
	var all []string
	for _, row := range *r {
		all = append(all, fmt.Sprintf("%v/%v", row.Mbits, strconv.FormatFloat(100*row.Loss, 'g', 6, 64)))
	}
	return strings.Join(all, ",")
}

// durations is a flag with several.
type durations []time.Duration

func (d *durations) Set(s string) error {
	*d = nil
	for part := range strings.SplitSeq(s, ",") {
		v, err := config.ParseDuration(part)
		if err != nil {
			return errors.New("want durations such as 20ms,80ms")
		}
		*d = append(*d, v)
	}
	return nil
}

func (d *durations) String() string {
	var all []string
	for _, v := range *d {
		all = append(all, v.String())
	}
	return strings.Join(all, ",")
}
