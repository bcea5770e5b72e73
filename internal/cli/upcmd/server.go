package upcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Server is "moqmesh server".
var Server = cli.Command{Name: "server", Summary: "add a second server under the same name, so that either can be lost", Main: serverMain}

func serverMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Dispatch(ctx, "moqmesh server", []cli.Command{
		{Name: "invite", Summary: "print the command that adds another machine as a server", Main: serverInviteMain},
		{Name: "list", Summary: "list the servers", Main: serverListMain},
		{Name: "remove", Summary: "take a server out of the fleet", Main: serverRemoveMain},
	}, args, std)
}

// withServers parses a command line with a number of arguments, and calls do with the servers of the state folder.
func withServers(f *cli.FlagSet, args []string, std cli.Streams, arguments int, do func(*up.Servers, []string) error) int {
	name := f.String("state", "", "state `FOLDER` (default: /var/lib/moqmesh-up for root, otherwise ~/.local/state/moqmesh)")
	run := func() error {
		rest, err := f.ParseArgs(args, arguments)
		if err != nil {
			return err
		}
		if len(rest) < arguments {
			return f.UsageErrorf("NAME is missing")
		}
		folder, err := state.Find(*name)
		if err != nil {
			return err
		}
		servers, err := up.OpenServers(folder)
		if err != nil {
			return err
		}
		defer func() { _ = servers.Close() }() // the work is done
		return do(servers, rest)
	}
	return cli.Report(std, f.Name(), run())
}

const serverInviteAbout = `Prints the command with which the machine NAME joins as a full server. NAME leads to that
machine alone. The ticket in the command works once, for an hour, and gives access to all
keys and data. With the name of a lost server, the new machine takes its place.
`

func serverInviteMain(ctx context.Context, args []string, std cli.Streams) int {
	f := cli.NewFlags("moqmesh server invite", "NAME", serverInviteAbout)
	region := f.String("region", "", "`ID` of the server's region, which no other server may have (default: the first label of NAME)")
	return withServers(f, args, std, 1, func(servers *up.Servers, rest []string) error {
		v, at, err := servers.Invite(ctx, rest[0], *region)
		if err != nil {
			return err
		}
		note := "Run this as root on " + v.Server.Name + ", within an hour"
		if v.Replaces {
			note += ". That machine then replaces the server " + v.Server.ID
		}
		_, _ = fmt.Fprintf(std.Err, "%s:\n\n", note)
		_, err = fmt.Fprintln(std.Out, "moqmesh join", at, "--ticket", v.Ticket)
		return err
	})
}

// listedServer is a server in the output of "moqmesh server list --json".
type listedServer struct {
	ID      string    `json:"id"`
	Name    string    `json:"name,omitempty"`
	Region  string    `json:"region"`
	Joined  time.Time `json:"joined"`
	Started bool      `json:"started"`
}

func serverListMain(ctx context.Context, args []string, std cli.Streams) int {
	f := cli.NewFlags("moqmesh server list", "", "Lists the servers that share this one's database. \"moqmesh fleet\" shows whether they work.\n")
	asJSON := f.Bool("json", false, "print JSON")
	return withServers(f, args, std, 0, func(servers *up.Servers, _ []string) error {
		all, err := servers.List(ctx)
		if err != nil {
			return err
		}
		listed := []listedServer{}
		for _, s := range all {
			listed = append(listed, listedServer{ID: s.ID, Name: s.Name, Region: s.Region, Joined: s.Joined, Started: s.Serves()})
		}
		if *asJSON {
			return json.NewEncoder(std.Out).Encode(map[string]any{"servers": listed})
		}
		table := tabwriter.NewWriter(std.Out, 0, 0, 2, ' ', 0)
		_, _ = fmt.Fprintln(table, "ID\tNAME\tREGION\tJOINED") // Flush reports the error
		for _, s := range listed {
			joined := s.Joined.Format(time.DateOnly)
			if !s.Started {
				joined += ", not started yet"
			}
			_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", s.ID, cmp.Or(s.Name, "-"), s.Region, joined)
		}
		return table.Flush()
	})
}

const serverRemoveAbout = `Takes a server, given by its id or name, out of the fleet. It stops if it is still
running, and its recordings stay available. Take its address out of the common DNS name first.
The keys that it had are replaced, those of all operators and of the first account too.
`

const serverRemoved = `Removed %s, and replaced the operators', meter and cluster keys, and the first account's key.
'moqmesh up --show' prints yours; those of other operators are in secrets/operator.key.
Its machine still has the passwords of PostgreSQL and the bucket, and the first stream's key. If you no
longer control it, change them, and run this command again: the new keys are in PostgreSQL too.
`

func serverRemoveMain(ctx context.Context, args []string, std cli.Streams) int {
	return withServers(cli.NewFlags("moqmesh server remove", "NAME", serverRemoveAbout), args, std, 1, func(servers *up.Servers, rest []string) error {
		removed, err := servers.Remove(ctx, rest[0])
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(std.Out, serverRemoved, removed.ID)
		return err
	})
}
