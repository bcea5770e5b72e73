package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

const fleetTreeAbout = `Shows the links that the plan gives a stream between regions, each with its price and
the delay from the source. It needs cheapest_trees in the fleet file. "moqmesh fleet
tokens" lists the ids of streams.
`

func fleetTreeMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("tree", "STREAM_ID", fleetTreeAbout).withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		t, doc, err := api.Tree(ctx, rest[0])
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printTree(std.Out, t)
	})
}

// printTree prints one line for each link of a tree, and the total.
func printTree(out io.Writer, t apitypes.StreamTree) error {
	summary := text.Printable(fleet.TreeSummary(t))
	if len(t.Links) == 0 {
		_, err := fmt.Fprintln(out, summary)
		return err
	}
	w := cli.NewTable(out, "FROM\tTO\t"+text.Printable(t.Currency)+" A GB\tDELAY\tAGAINST DIRECT")
	for _, l := range t.Links {
		to, delay := text.Printable(l.To), "unknown"
		if l.Waypoint {
			to += " (waypoint)"
		}
		if l.DelayMs != nil {
			delay = fmt.Sprintf("%g ms", *l.DelayMs)
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", // Flush reports errors
			text.Printable(l.From), to, text.Money(l.PerGB), delay, cmp.Or(fleet.Lateness(l), "-"))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "\n%s\n", summary)
	return err
}

// printPlan prints what the links between regions cost and could cost, if the fleet plans trees.
func printPlan(out io.Writer, v fleet.Overview) error {
	t := v.CheapestTrees
	if t == nil {
		return nil
	}
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	w := cli.NewTable(out, "LINKS BETWEEN REGIONS\t"+text.Printable(v.Currency)+" AN HOUR")
	line := func(name, cost string) { _, _ = fmt.Fprintf(w, "%s\t%s\n", name, cost) } // Flush reports errors
	if t.Streams > 0 {
		line("planned trees", text.Money(t.PerHour.Planned))
		line("cheapest possible", text.Money(t.PerHour.Cheapest))
		line("everything from home", text.Money(t.PerHour.FromHome))
	}
	line("measured", fleet.CostBetweenRegions(v).String())
	if err := w.Flush(); err != nil {
		return err
	}
	words := "\n" + fleet.PlanSummary(*t) + "\n" + fleet.BudgetSummary(*t) + "\n"
	words += "Only the measured cost includes protected streams and the overhead of QUIC.\n"
	for _, warning := range t.Warnings {
		words += "Warning: " + text.Printable(warning) + "\n"
	}
	_, err := io.WriteString(out, words)
	return err
}
