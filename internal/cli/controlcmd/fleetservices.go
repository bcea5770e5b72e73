package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

func fleetForgetMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("forget", "SERVICE", "Drops an ingest, an archive or an HLS server from the fleet, and ends its alert. One\nthat still runs returns with its next report.\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error { return api.ForgetService(ctx, rest[0]) })
}

// printServices prints a line for each service, and then what is wrong.
func printServices(out io.Writer, v fleet.Overview) error {
	cell := func(s string) string { return cmp.Or(text.Printable(s), "-") }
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
