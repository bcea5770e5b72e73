package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/relay/topology"
)

func fleetUsageMain(ctx context.Context, args []string, std streams) int {
	c := newFleetCall("usage", "", "Adds up the sessions that have ended, by account or stream: how many, how long, and\nthe bytes that relays sent.\n")
	q := url.Values{"scope": {"*"}, "by": {"account"}}
	c.flags.Func("scope", "only this `ACCOUNT`: its scope (tn_…) or its name", func(value string) error { q.Set("scope", value); return nil })
	c.flags.Func("by", "one line for each `KIND`: account or stream (default account)", func(value string) error { q.Set("by", value); return nil })
	for name, help := range map[string]string{"from": "sessions that ended at this `TIME` or later, such as 2026-12-01; default: 30 days ago", "to": "sessions that ended before this `TIME`; default: now"} {
		c.flags.Func(name, help, func(value string) error {
			at, err := parseDay(value)
			q.Set(name, at.Format(time.RFC3339))
			return err
		})
	}
	table := c.flags.Bool("csv", false, "print CSV for a spreadsheet")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		if err := api.ResolveScope(ctx, q); err != nil {
			return err
		}
		if *table {
			q.Set("format", "csv")
			doc, err := api.Ask(ctx, http.MethodGet, "/v1/usage?"+q.Encode(), "", nil)
			return c.dump(std.out, doc, err)
		}
		var v struct{ Parts []usedPart }
		doc, err := api.Ask(ctx, http.MethodGet, "/v1/usage?"+q.Encode(), "", &v)
		if err != nil || c.json {
			return c.dump(std.out, doc, err)
		}
		return printUsage(std.out, v.Parts)
	})
}

// parseDay reads a date, which begins at midnight UTC, or a time.
func parseDay(s string) (time.Time, error) {
	at, err := time.Parse(time.DateOnly, s)
	if err != nil {
		at, err = time.Parse(time.RFC3339, s)
	}
	if err != nil {
		err = fmt.Errorf("want a date such as 2026-12-01, or a time such as 2026-12-01T18:00:00Z")
	}
	return at, err
}

// usedPart is an entry of GET /v1/usage.
type usedPart struct {
	Scope, Stream, Namespace, Kind string
	Sessions                       int64
	Seconds                        float64 `json:"duration_s"`
	Sent                           float64 `json:"sent_bytes"`
	Received                       float64 `json:"received_bytes"`
}

func printUsage(out io.Writer, all []usedPart) error {
	w := newTable(out, "ACCOUNT\tSTREAM\tBROADCAST\tKIND\tSESSIONS\tHOURS\tSENT GB\tRECEIVED GB")
	for _, p := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%.1f\t%.3f\t%.3f\n", cmp.Or(topology.Printable(p.Scope), "-"), cmp.Or(p.Stream, "-"), cmp.Or(topology.Printable(p.Namespace), "-"),
			topology.Printable(p.Kind), p.Sessions, p.Seconds/3600, p.Sent/1e9, p.Received/1e9)
	}
	return w.Flush()
}
