package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

func fleetCostsMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("costs", "", "Shows what the traffic of each region and link has cost, at the prices of its\ntime. \"moqmesh fleet\" shows what it costs now.\n")
	q := url.Values{}
	c.flags.Func("by", "divide by `KIND`: day, account, or both with a comma", func(value string) error { q.Set("by", value); return nil })
	addPeriod(c.flags, q, "the first `DAY` (UTC), such as 2026-12-01; default: 30 days ago", "the `DAY` after the last; default: tomorrow")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		v, doc, err := api.Costs(ctx, q)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printCosts(std.Out, v)
	})
}

// trafficName names a region's traffic to viewers, or the link over which from pulls.
func trafficName(region, from, to string) string {
	if from != "" {
		return text.Printable(to) + " to " + text.Printable(from)
	}
	return "viewers in " + cmp.Or(text.Printable(region), "an unknown region")
}

func printCosts(out io.Writer, v apitypes.Costs) error {
	currency := text.Printable(v.Currency)
	w := cli.NewTable(out, "DAY\tTRAFFIC\tACCOUNT\tSHARE\tGB\t"+currency)
	for _, item := range v.Items {
		day := "-"
		if !item.Day.IsZero() {
			day = item.Day.Format(time.DateOnly)
		}
		line := func(account string, share float64, bytes, unpriced int64, cost float64) {
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%.3f\t%s\n", // Flush reports errors
				day, trafficName(item.Region, item.From, item.To), account, percent(&share), float64(bytes)/fleet.Gigabyte, text.PartlyPriced(cost, unpriced > 0))
		}
		line("all", 1, item.Bytes, item.UnpricedBytes, item.Cost)
		for _, a := range item.Accounts {
			line(text.Printable(cmp.Or(a.Name, a.Scope, "none")), a.Share, a.Bytes, a.UnpricedBytes, a.Cost)
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	rest := ""
	if v.UnpricedBytes > 0 {
		rest = fmt.Sprintf(", and %.3f GB that had no price", float64(v.UnpricedBytes)/fleet.Gigabyte)
	}
	_, err := fmt.Fprintf(out, "\n%s %s from %s until before %s%s\n", text.Money(v.Cost), currency, v.From.Format(time.DateOnly), v.To.Format(time.DateOnly), rest)
	return err
}

// printPresentCosts prints what each region, and each link that carries something, costs at its present rate.
func printPresentCosts(out io.Writer, v fleet.Overview) error {
	if v.Currency == "" {
		return nil
	}
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	w := cli.NewTable(out, "TRAFFIC\t"+text.Printable(v.Currency)+" AN HOUR")
	line := func(name string, cost fleet.Cost) { _, _ = fmt.Fprintf(w, "%s\t%s\n", name, cost) } // Flush reports errors
	for _, r := range v.Regions {
		if r.CostPerHour != nil {
			line(trafficName(r.ID, "", ""), r.PerHour())
		}
	}
	for _, l := range v.PaidLinks() {
		line(trafficName("", l.From, l.To), l.PerHour())
	}
	line("all", v.CostPerHour())
	return w.Flush()
}
