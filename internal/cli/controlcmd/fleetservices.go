package controlcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

func fleetServicesMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("services", "", "Lists the services that the control API knows, and the recordings of each archive.\n")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		all, err := api.Services(ctx)
		if err != nil {
			return err
		}
		if c.json {
			doc, err := json.Marshal(map[string]any{"services": append([]fleet.ListedService{}, all...)})
			return c.dump(std.Out, append(doc, '\n'), err)
		}
		return printServiceList(std.Out, all)
	})
}

func printServiceList(out io.Writer, all []fleet.ListedService) error {
	w := cli.NewTable(out, "SERVICE\tKIND\tREGION\tSTATUS\tLAST REPORT\tRECORDINGS\tSIZE\tTO DELETE\tREASON")
	for _, s := range all {
		inventory := "-\t-\t-"
		if v := s.Inventory; v != nil {
			inventory = fmt.Sprintf("%d\t%s\t%d", v.Runs, cli.FormatBytes(&v.Bytes), v.Deleting)
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%v ago\t%s\t%s\n", // Flush reports errors
			serviceCell(s.ID), serviceCell(s.Kind), serviceCell(s.Region), serviceCell(string(s.Status)),
			time.Duration(s.LastSeen)*time.Second, inventory, serviceCell(s.Reason))
	}
	return w.Flush()
}

func serviceCell(s string) string { return cmp.Or(text.Printable(s), "-") }

func fleetForgetMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("forget", "SERVICE", "Drops a service from the fleet, and ends its alert. No recording is deleted, and a\nservice that still runs returns.\n")
	recordings := c.flags.Bool("recordings", false, "also drop the list of an archive's recordings, and stop waiting for it")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.ForgetService(ctx, rest[0], *recordings)
	})
}

// printServices prints a line for each service, and then what is wrong.
func printServices(out io.Writer, v fleet.Overview) error {
	cell := serviceCell
	var table, notes strings.Builder
	if len(v.Services) > 0 {
		table.WriteString("\n")
		w := cli.NewTable(&table, "REGION\tSERVICE\tKIND\tSTATUS\tLAST REPORT\tURLS")
		for _, s := range v.Services {
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%v ago\t%s\n", // a builder takes everything
				cell(s.Region), cell(s.ID), cell(s.Kind), cell(string(s.Status)), time.Duration(s.LastSeen)*time.Second, cell(strings.Join(s.URLs, " ")))
			if s.Reason != "" {
				fmt.Fprintf(&notes, "\n%s: %s\n", cell(s.ID), strings.TrimSpace(cell(s.Reason)+"\n"+s.Advice()))
			}
			if s.Warning != "" {
				fmt.Fprintf(&notes, "\nWarning: %s: %s\n", cell(s.ID), cell(s.Warning))
			}
		}
		_ = w.Flush() // likewise
	}
	if len(v.Unrecorded) > 0 {
		fmt.Fprintf(&notes, "\nLive, but not being recorded: %s\n", cell(strings.Join(v.Unrecorded, ", ")))
	}
	_, err := io.WriteString(out, table.String()+notes.String())
	return err
}
