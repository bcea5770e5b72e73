package bench

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/bench/internal/floor"
)

// floorWindow is how long the floor is measured for each row of a round.
const floorWindow = 300 * time.Millisecond

// floor measures the least microseconds that a frame of a row can cost. It is 0 unless the row is a fan-out over QUIC.
// A machine that cannot measure it still compares relays.
func (c *comparison) floor(ctx context.Context, at cell) float64 {
	if !c.cfg.Floor || at.load.Broadcasts > 0 || at.load.Upstream > 0 || at.scheme != "moqt" && at.scheme != "https" {
		return 0
	}
	result, err := floor.Measure(ctx, floor.Config{
		FrameBytes: at.load.FrameBytes, Viewers: at.load.Viewers, Window: floorWindow, SenderCPUs: c.cfg.RelayCPUs, ViewerCPUs: c.cfg.LoadCPUs,
	})
	if err != nil {
		fmt.Fprintf(c.cfg.Progress, "left out: the floor of %s: %v\n", at.load.Name, err)
		return 0
	}
	return result.Micros()
}

// floors writes each relay's CPU time as a multiple of the floor of the same round.
func (r *Report) floors(b *strings.Builder) {
	var head, rows strings.Builder
	for _, a := range r.Relays {
		fmt.Fprintf(&head, " %s |", a.Name)
	}
	for _, at := range r.cells() {
		floors := r.values(r.Relays[0].Name, at, func(m Measurement) float64 { return m.Floor })
		maps.DeleteFunc(floors, func(_ int, us float64) bool { return us == 0 })
		if len(floors) == 0 {
			continue
		}
		fmt.Fprintf(&rows, "%s %s |", at, spreadOf(slices.Collect(maps.Values(floors))).format("%.1f"))
		for _, a := range r.Relays {
			var multiples []float64
			for round, us := range r.values(a.Name, at, frameCPU) {
				if floors[round] > 0 {
					multiples = append(multiples, us/floors[round])
				}
			}
			fmt.Fprintf(&rows, " %s |", spreadOf(multiples).known("%.1f"))
		}
		rows.WriteString("\n")
	}
	if rows.Len() > 0 {
		fmt.Fprintf(b, "\n## Multiples of the floor\n\n| load | protocol | scheme | floor, µs a frame |%s\n|%s\n%s",
			&head, strings.Repeat("---|", 4+len(r.Relays)), &rows)
	}
}
