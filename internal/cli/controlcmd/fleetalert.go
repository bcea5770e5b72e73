package controlcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// fleetAlertMain is "moqmesh fleet alert".
func fleetAlertMain(ctx context.Context, args []string, std cli.Streams) int {
	return cli.Dispatch(ctx, "moqmesh fleet alert", []cli.Command{
		{Name: "test", Summary: "send a test alert to every channel", Main: fleetAlertTestMain},
		{Name: "ack", Summary: "stop the reminders about a relay, a region, the store or the fleet", Main: fleetAlertAckMain},
	}, args, std)
}

func fleetAlertTestMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("alert test", "", "Sends a test alert to every channel, regardless of its filters, and reports which\nchannels accepted it.\n")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		v, doc, err := api.TestAlerts(ctx)
		if c.json {
			err = c.dump(std.Out, doc, err)
		}
		if err != nil {
			return err
		}
		for _, r := range v.Channels {
			if r.Error != "" {
				err = errors.New("not every channel accepted it")
			}
			if !c.json {
				fmt.Fprintf(std.Out, "%s: %s\n", topology.Printable(r.Name), topology.Printable(cmp.Or(r.Error, "arrived")))
			}
		}
		return err
	})
}

func fleetAlertAckMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("alert ack", "NAME", "Acknowledges an active alert and stops its reminders. NAME is the id of a relay or region,\n\"store\" or \"fleet\".\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.Acknowledge(ctx, rest[0])
	})
}
