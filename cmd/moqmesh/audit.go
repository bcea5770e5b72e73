package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// auditMain is "moqmesh audit".
func auditMain(ctx context.Context, args []string, std streams) int {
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
		w := tabwriter.NewWriter(std.out, 0, 8, 2, ' ', 0)
		if !c.json {
			fmt.Fprintln(w, "TIME\tWHO\tCALL\tTARGET\tFROM\tDETAILS")
		}
		for {
			doc, err := api.Ask(ctx, http.MethodGet, "/v1/changes?"+q.Encode(), "", nil)
			if err != nil {
				return err
			}
			last, err := printChanges(w, std.out, doc, c.json)
			if err != nil || last == "" || !all {
				w.Flush()
				return err
			}
			q = url.Values{"after": {last}}
		}
	})
}

// printChanges prints JSON lines as they are or as a table, and returns the id of the last.
func printChanges(w, out io.Writer, doc []byte, asJSON bool) (last string, err error) {
	for d := json.NewDecoder(bytes.NewReader(doc)); d.More(); {
		var v struct {
			ID, Who, Call, Target, From string
			At                          time.Time
			Details                     json.RawMessage
		}
		if err := d.Decode(&v); err != nil {
			return last, fmt.Errorf("read the audit trail: %w", err)
		}
		last = v.ID
		if !asJSON {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", v.At.Format(time.RFC3339), topology.Printable(v.Who), topology.Printable(v.Call), topology.Printable(v.Target), topology.Printable(v.From), topology.Printable(string(v.Details)))
		}
	}
	if asJSON {
		_, err = out.Write(doc)
	}
	return last, err
}
