package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/bench"
)

const benchHoldAbout = `Opens many sessions and keeps them until you interrupt it. They are idle, or watch the
broadcast of a "moqmesh bench fanout --broadcast" that starts later. Prints a line of
JSON when all are open, and one with the results at the end.
` + connectAbout

// benchHoldMain is "moqmesh bench hold".
func benchHoldMain(ctx context.Context, args []string, std streams) int {
	return report(std, "moqmesh bench hold", benchHold(ctx, args, std))
}

func benchHold(ctx context.Context, args []string, std streams) error {
	var cfg bench.HoldConfig
	f := newFlags("moqmesh bench hold", "[URL]", benchHoldAbout)
	conn := addConnection(f)
	f.IntVar(&cfg.Sessions, "sessions", 100, "`NUMBER` of sessions")
	f.DurationVar(&cfg.Ramp, "ramp", time.Second, "connect them over this `TIME`")
	f.StringVar(&cfg.Watch, "watch", "", "watch the broadcast at this `PATH` when it starts (default: stay idle)")
	t, err := parseTarget(ctx, f, conn, args)
	if err != nil {
		return err
	}
	cfg.URL, cfg.Dial, cfg.Protocol = t.url, t.dial, t.protocol
	if err := cfg.Check(); err != nil {
		return f.wrong("%w", err)
	}
	lines := json.NewEncoder(std.out)
	held, err := bench.Hold(ctx, cfg, func(h bench.Held) { lines.Encode(h) })
	if err != nil {
		return err
	}
	return lines.Encode(held)
}
