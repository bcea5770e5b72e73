package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

func fleetUsageMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("usage", "", "Adds up the usage of accounts: how many sessions ended, and the time and bytes of\nall sessions, open ones too.\n")
	q := url.Values{"scope": {"*"}, "by": {"account"}}
	c.flags.Func("scope", "only this `ACCOUNT`: its scope (tn_…) or its name", func(value string) error { q.Set("scope", value); return nil })
	c.flags.Func("by", "one line for each `KIND`: account, stream, region, hour or day; several with commas (default account)",
		func(value string) error { q.Set("by", value); return nil })
	addPeriod(c.flags, q, "usage from this `TIME` on, such as 2026-12-01; default: 30 days ago", "usage before this `TIME`; default: now")
	table := c.flags.Bool("csv", false, "print CSV for a spreadsheet")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		if err := api.ResolveScope(ctx, q); err != nil {
			return err
		}
		if *table {
			doc, err := api.UsageCSV(ctx, q)
			return c.dump(std.Out, doc, err)
		}
		v, doc, err := api.Usage(ctx, q)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		if !q.Has("from") { // nobody has asked for what is not kept
			v.KeptFrom = time.Time{}
		}
		return printUsage(std.Out, v, q.Get("by"))
	})
}

// addPeriod adds the flags --from and --to, which set q in the form that every release of the API reads.
func addPeriod(flags *cli.FlagSet, q url.Values, fromHelp, toHelp string) {
	for name, help := range map[string]string{"from": fromHelp, "to": toHelp} {
		flags.Func(name, help, func(value string) error {
			at, err := text.ParseTime(value)
			q.Set(name, at.Format(time.RFC3339))
			return err
		})
	}
}

// printUsage prints a line for each part. New columns go last, for scripts that read them by position.
func printUsage(out io.Writer, v apitypes.UsageDocumentBody, by string) error {
	cell := func(s string) string { return cmp.Or(text.Printable(s), "-") }
	regions, periods := strings.Contains(by, "region"), strings.Contains(by, "hour") || strings.Contains(by, "day")
	stores := slices.ContainsFunc(v.Parts, func(p apitypes.UsagePart) bool { return p.StoredByteHours > 0 })
	last := func(region, start, name, stored string) string {
		if stores {
			name += "\t" + stored
		}
		if periods {
			name = start + "\t" + name
		}
		if regions {
			name = region + "\t" + name
		}
		return name
	}
	w := cli.NewTable(out, "ACCOUNT\tSTREAM\tBROADCAST\tKIND\tSESSIONS\tHOURS\tSENT GB\tRECEIVED GB\t"+last("REGION", "START", "NAME", "STORED GB-HOURS"))
	for _, p := range v.Parts {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%.1f\t%.3f\t%.3f\t%s\n", cell(p.Scope), cell(p.Stream), cell(p.Namespace), cell(p.Kind), // Flush reports errors
			p.Sessions, p.Seconds/3600, float64(p.SentBytes)/1e9, float64(p.ReceivedBytes)/1e9,
			last(cell(p.Region), p.Start.Format(time.RFC3339), cell(p.Name), fmt.Sprintf("%.3f", float64(p.StoredByteHours)/1e9)))
	}
	err := w.Flush()
	if v.StoredBytes > 0 && err == nil {
		_, err = fmt.Fprintf(out, "\nRecordings take %s now.\n", cli.FormatBytes(&v.StoredBytes))
	}
	if r := v.Rounded; r != nil && err == nil {
		_, err = fmt.Fprintf(out, "\nThe period was rounded: %s to %s.\n", r.From.Format(time.RFC3339), r.To.Format(time.RFC3339))
	}
	if !v.KeptFrom.IsZero() && err == nil {
		_, err = fmt.Fprintf(out, "\nThe store has no usage from before %s.\n", v.KeptFrom.Format(time.DateOnly))
	}
	return err
}
