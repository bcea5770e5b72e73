package benchcmd

import (
	"context"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/mediacmd"
)

const benchHoldAbout = `Opens many sessions and keeps them until you interrupt it. They are idle, or watch the
broadcast of a "moqmesh bench fanout --broadcast" that starts later. Prints a line of
JSON when all are open, and one with the results at the end.
` + mediacmd.ConnectAbout

// benchHoldMain is "moqmesh bench hold".
func benchHoldMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Report(std, "moqmesh bench hold", benchHold(ctx, args, std))
}

func benchHold(ctx context.Context, args []string, std cli.Streams) error {
	var cfg bench.HoldConfig
	f := cli.NewFlags("moqmesh bench hold", "[URL]", benchHoldAbout)
	conn := mediacmd.AddConnection(f)
	f.IntVar(&cfg.Sessions, "sessions", 100, "`NUMBER` of sessions")
	f.DurationVar(&cfg.Ramp, "ramp", time.Second, "connect them over this `TIME`")
	f.StringVar(&cfg.Watch, "watch", "", "watch the broadcast at this `PATH` when it starts (default: stay idle)")
	t, err := parseTarget(ctx, f, conn, args)
	if err != nil {
		return err
	}
	cfg.URL, cfg.Dial, cfg.Protocol = t.url, t.dial, t.protocol
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	lines := json.NewEncoder(std.Out)
	held, err := bench.Hold(ctx, cfg, func(h bench.Held) { lines.Encode(h) })
	if err != nil {
		return err
	}
	return lines.Encode(held)
}
