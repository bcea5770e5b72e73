package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// timelineMain is "moqmesh timeline". Without a command it lists timelines.
func timelineMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "list", Summary: "list the recorded shows of an account or a stream; the default command", Main: timelineListMain},
		{Name: "kept", Summary: "list those of deleted streams and accounts", Main: timelineKeptMain},
		{Name: "show", Summary: "show one timeline", Main: timelineShowMain},
		{Name: "runs", Summary: "list the runs that make up a timeline", Main: timelineRunsMain},
		{Name: "clip", Summary: "print the address of a timeline as an MP4 file", Main: timelineClipMain},
		{Name: "open", Summary: "let anybody watch a timeline of a public stream", Main: timelineOpenMain},
		{Name: "close", Summary: "keep a timeline from the anonymous viewers of its stream", Main: timelineCloseMain},
		{Name: "delete", Summary: "delete a timeline with all its runs", Main: timelineDeleteMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh timeline", list, args, std)
}

func timelineListMain(ctx context.Context, args []string, std cli.Streams) int {
	const about = "Lists timelines. Each is the recording of one show, through takeovers and short restarts.\nAn operator names an account or a stream; a deleted one by its id.\n"
	return listOfOwner(ctx, "moqmesh timeline list", about, args, std, func(c *streamCommand, api *controlapi.Client, scope, stream string) error {
		all, err := api.Timelines(ctx, scope, stream)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"timelines": all}, err)
		}
		return printTimelines(std.Out, all...)
	})
}

func printTimelines(out io.Writer, all ...apitypes.Timeline) error {
	w := cli.NewTable(out, "TIMELINE\tSTREAM\tBROADCAST\tSTATE\tSINCE\tLENGTH\tRUNS\tSIZE\tACCESS")
	for _, t := range all {
		state, access := t.State, "private"
		if t.Deleting {
			state = "deleting"
		}
		if t.Public {
			access = "public"
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%v\t%d\t%s\t%s\n", // Flush reports errors
			text.Printable(t.ID), text.Printable(cmp.Or(t.Stream, "-")), text.Printable(t.Broadcast), text.Printable(state),
			t.First.Format(time.RFC3339), t.Length(), t.Runs, cli.FormatBytes(&t.Bytes), access)
	}
	return w.Flush()
}

func timelineShowMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh timeline show", "TIMELINE", "Shows a timeline, by its id (tl_…).\n"+ownKey).withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		t, doc, err := api.Timeline(ctx, rest[0])
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printTimelines(std.Out, t)
	})
}

func timelineRunsMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh timeline runs", "TIMELINE", "Lists the runs of a timeline (tl_…), as \"moqmesh recording list\" does.\n"+ownKey).withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		all, err := api.TimelineRuns(ctx, rest[0])
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"recordings": all}, err)
		}
		return printListed(std.Out, all)
	})
}

func timelineClipMain(ctx context.Context, args []string, std cli.Streams) int {
	return printClip(ctx, "moqmesh timeline clip", "TIMELINE", "a timeline (tl_…)", (*controlapi.Client).TimelineClip, args, std)
}

func timelineOpenMain(ctx context.Context, args []string, std cli.Streams) int {
	return setTimelinePublic(ctx, "open", "Lets anybody watch a timeline (tl_…) while its stream is public and has rewind.", true, args, std)
}

func timelineCloseMain(ctx context.Context, args []string, std cli.Streams) int {
	return setTimelinePublic(ctx, "close", "Keeps a timeline (tl_…) from the viewers of a public stream who come without a token.", false, args, std)
}

func setTimelinePublic(ctx context.Context, name, about string, public bool, args []string, std cli.Streams) int {
	c := newCall("moqmesh timeline "+name, "TIMELINE", about+"\n"+ownKey)
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error { return api.SetTimelinePublic(ctx, rest[0], public) })
}

func timelineDeleteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh timeline delete", "TIMELINE", "Deletes the runs of a timeline, by its id (tl_…)."+deletionAbout).withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return c.ordered(std.Out)(api.DeleteTimeline(ctx, rest[0]))
	})
}
