package controlcmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

func streamStatusMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("status", "STREAM", "Shows whether a stream is live and since when, its viewers, its health, and what\nthe encoder sends.\n")
	c.withJSON()
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		v, doc, err := stream.Status(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		state := "idle"
		if v.Live {
			state = "live"
		}
		if !v.Since.IsZero() {
			state += " since " + v.Since.Format(time.RFC3339)
		}
		if v.Recording {
			state += ", being recorded"
		} else if v.RecordingMissing {
			state += ", NOT being recorded"
		}
		lines := fmt.Sprintf("state    %s\nviewers  %d\npeak     %d\nbitrate  %s\n", state, v.Viewers, v.PeakViewers, kilobits(v.Bitrate))
		if v.Encoder != "" {
			lines += "encoder  " + text.Printable(v.Encoder) + "\n"
		}
		var more labelled
		if v.Health.Verdict != apitypes.VerdictNoData {
			more.line("health", verdictText(v.Health.Verdict, v.Health.Place))
		}
		more.format(v.Format)
		_, err = io.WriteString(std.Out, lines+more.String())
		return err
	})
}

func streamAudienceMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("audience", "STREAM", "Lists the most viewers and the highest bitrate in each minute of the last 24 hours.\n")
	c.withJSON()
	hours := c.flags.Bool("hours", false, "list the hours of the last 31 days")
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		v, doc, err := stream.Audience(ctx, *hours)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		var lines strings.Builder
		fmt.Fprintf(&lines, "%-20s  %7s  BITRATE\n", "START", "VIEWERS")
		for _, p := range v.Points {
			fmt.Fprintf(&lines, "%-20s  %7d  %s\n", p.Start.Format(time.RFC3339), p.Viewers, kilobits(p.Bitrate))
		}
		_, err = io.WriteString(std.Out, lines.String())
		return err
	})
}

func kilobits(bitrate *int64) string {
	if bitrate == nil {
		return "unknown"
	}
	return fmt.Sprintf("%d kbit/s", *bitrate/1000)
}
