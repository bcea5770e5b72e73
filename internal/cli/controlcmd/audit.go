package controlcmd

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// auditMain is "moqmesh audit".
func auditMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh audit", "", "Shows who changed what, when and from where: the newest 1,000 changes, oldest first.\n")
	c.flags.BoolVar(&c.json, "json", false, "print JSON lines")
	var since time.Duration
	c.flags.DurationVar(&since, "since", 0, "show all changes of the last `DURATION`, such as 7d")
	after := c.flags.String("after", "", "show all changes after the one with this `ID`")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		q := url.Values{}
		if since > 0 {
			q.Set("since", time.Now().Add(-since).UTC().Format(time.RFC3339))
		}
		if *after != "" {
			q.Set("after", *after)
		}
		all := len(q) > 0
		w := tabwriter.NewWriter(std.Out, 0, 8, 2, ' ', 0)
		if !c.json {
			fmt.Fprintln(w, "TIME\tWHO\tCALL\tTARGET\tFROM\tDETAILS")
		}
		for {
			changes, doc, err := api.Changes(ctx, q)
			if err != nil {
				return err
			}
			if c.json {
				_, err = std.Out.Write(doc)
			} else {
				printChanges(w, changes)
			}
			if err != nil || len(changes) == 0 || !all {
				w.Flush()
				return err
			}
			q = url.Values{"after": {changes[len(changes)-1].ID}}
		}
	})
}

// printChanges writes lines of a table, whose Flush reports errors.
func printChanges(w io.Writer, changes []apitypes.Change) {
	for _, v := range changes {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", v.At.Format(time.RFC3339),
			topology.Printable(v.Who), topology.Printable(v.Call), topology.Printable(v.Target), topology.Printable(v.From), topology.Printable(string(v.Details)))
	}
}
