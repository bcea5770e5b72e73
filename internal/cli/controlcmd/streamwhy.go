package controlcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// maxSince is how long the control API keeps measurements.
const maxSince = 7 * 24 * time.Hour

// oneNamed is like [streamCommand.one] for a command without further arguments. If the stream does not exist, its error names it.
func (c *streamCommand) oneNamed(ctx context.Context, args []string, std cli.Streams, do func(id string, stream controlapi.StreamResource) error) int {
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		id, err := c.idOf(ctx, api, rest[0])
		if err != nil {
			return err
		}
		err = do(id, api.Stream(id))
		if !isNotFound(err) {
			return err
		}
		if _, _, again := api.Stream(id).Get(ctx); isNotFound(again) {
			return notFoundf("no stream has the id %q", id)
		}
		return err
	})
}

func isNotFound(err error) bool {
	var p controlapi.Problem
	return errors.As(err, &p) && p.Status == http.StatusNotFound
}

func notFoundf(format string, args ...any) error {
	return controlapi.Problem{Status: http.StatusNotFound, Detail: fmt.Sprintf(format, args...)}
}

// addSince adds the flag --since, and returns a function for the start of its period; zero = it was not given.
func (c *streamCommand) addSince(usage string) func() (time.Time, error) {
	var since time.Duration
	c.flags.DurationVar(&since, "since", 0, usage)
	return func() (time.Time, error) {
		switch {
		case !c.flags.Given("since"):
			return time.Time{}, nil
		case since <= 0 || since > maxSince:
			return time.Time{}, c.flags.UsageErrorf("--since: want a duration such as 24h, up to 7d; measurements are kept no longer")
		}
		return time.Now().Add(-since), nil
	}
}

func streamWhyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("why", "STREAM", "Says whether a stream, or the playback of one viewer, was good. If not, it says where\nthe fault was, what shows that, and what to do.\n")
	c.withJSON()
	viewer := c.flags.String("viewer", "", "ask about the viewer with this `NAME`, the subject of its token; \"moqmesh stream viewers\" lists them")
	start := c.addSince("ask about the last `DURATION`, up to 7d; default: 1m for a stream, 7d for a viewer")
	return c.oneNamed(ctx, args, std, func(id string, stream controlapi.StreamResource) error {
		from, err := start()
		if err != nil {
			return err
		}
		if c.flags.Given("viewer") {
			if *viewer == "" {
				return c.flags.UsageErrorf("--viewer: want the name of a viewer")
			}
			v, doc, err := stream.ViewerDiagnosis(ctx, *viewer, from)
			if err == nil && v.Verdict == apitypes.VerdictNoData {
				return notFoundf("the stream has had no viewer named %q in this period; \"moqmesh stream viewers %s\" lists its viewers", *viewer, id)
			}
			if err != nil || c.json {
				return c.dump(std.Out, doc, err)
			}
			_, err = io.WriteString(std.Out, viewerAnswerText(v))
			return err
		}
		v, doc, err := stream.Diagnosis(ctx, from)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		_, err = io.WriteString(std.Out, streamAnswerText(v))
		return err
	})
}

func streamViewersMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("viewers", "STREAM", "Lists the present and past viewers of a stream and how they fared, the last seen first.\n")
	c.withJSON()
	faulty := c.flags.Bool("faulty", false, "only those who had a fault")
	limit := c.flags.Int("limit", 100, "list at most this `NUMBER`")
	start := c.addSince("only those of the last `DURATION`, up to 7d; default: 7d")
	return c.oneNamed(ctx, args, std, func(_ string, stream controlapi.StreamResource) error {
		from, err := start()
		if err != nil {
			return err
		}
		if *limit < 1 {
			return c.flags.UsageErrorf("--limit: want at least 1")
		}
		all, more, err := stream.Viewers(ctx, from, *faulty, *limit)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"viewers": all, "more": more}, err)
		}
		if err := printViewers(std.Out, all); err != nil || !more {
			return err
		}
		_, err = fmt.Fprintln(std.Err, "There may be more: raise --limit.")
		return err
	})
}

func printViewers(out io.Writer, all []apitypes.Viewer) error {
	var table strings.Builder
	table.WriteString("NAME\tLAST SEEN\tWATCHED\tTRANSPORT\tREGION\tLOSS\tSTALLED\tVERDICT\n")
	for _, v := range all {
		stalled := "-"
		if v.Reports {
			stalled = lengthText(v.StalledS)
		}
		fmt.Fprintf(&table, "%s\t%s\t%s\t%s\t%s\t%.1f%%\t%s\t%s\n", text.Printable(v.Subject), v.LastSeen.Format(time.RFC3339), lengthText(v.WatchedS),
			text.Printable(cmp.Or(v.Transport, "-")), text.Printable(cmp.Or(v.Region, "-")), 100*v.Loss, stalled, verdictText(v.Verdict, v.Place))
	}
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	if _, err := io.WriteString(w, table.String()); err != nil {
		return err
	}
	return w.Flush()
}
