package controlcmd

import (
	"context"
	"fmt"
	"io"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
)

// fleetMain is "moqmesh fleet". Without a command it lists the relays.
func fleetMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "relays", Summary: "list the relays and their state; the default command", Main: fleetRelaysMain},
		{Name: "tokens", Summary: "list who may watch or publish, and on which relay they are", Main: fleetTokensMain},
		{Name: "invite", Summary: "print the command that adds another machine as a relay", Main: fleetInviteMain},
		{Name: "remove", Summary: "end the access of a relay that has joined", Main: fleetRemoveMain},
		{Name: "price", Summary: "show or set what a gigabyte costs in regions that have joined", Main: fleetPriceMain},
		{Name: "cordon", Summary: "keep new viewers off a relay; current ones stay", Main: fleetCordonMain},
		{Name: "uncordon", Summary: "allow new viewers on a relay again", Main: fleetUncordonMain},
		{Name: "kick", Summary: "end the sessions of a token and free its seat", Main: fleetKickMain},
		{Name: "services", Summary: "list the ingests, archives, HLS servers and transcoders", Main: fleetServicesMain},
		{Name: "confirm", Summary: "after a restore, let keys, tokens and public streams work again", Main: fleetConfirmMain},
		{Name: "forget", Summary: "forget a service that is gone for good", Main: fleetForgetMain},
		{Name: "alert", Summary: "test alert channels and acknowledge active alerts", Main: fleetAlertMain},
		{Name: "usage", Summary: "add up the sessions of accounts and streams, also as CSV", Main: fleetUsageMain},
		{Name: "costs", Summary: "show what regions and links have cost, by day and account", Main: fleetCostsMain},
		{Name: "tree", Summary: "show the planned tree of a stream, with its cost and delays", Main: fleetTreeMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh fleet", list, args, std)
}

const fleetAbout = `
It calls the control API with an operator's key: the first one in the file that
--key-file or MOQMESH_API_OPERATOR_KEY_FILE names. Without those and --api, it calls
the server that "moqmesh up" runs on this machine.
`

func fleetRelaysMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("relays", "", "Lists the relays of the fleet, their state, and which of them viewers are offered.\n")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		v, doc, err := api.Fleet(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printFleet(std.Out, v)
	})
}

func fleetTokensMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("tokens", "", "Lists the valid tokens, at most 1,000: who may watch or publish, and on which relay\nthey are.\n")
	q := make(url.Values)
	for name, help := range map[string]string{"scope": "only tokens of this `ACCOUNT`: its scope (tn_…) or its name", "stream": "only tokens of the stream `ID`", "after": "continue the list after the token `ID`"} {
		c.flags.Func(name, help, func(value string) error { q.Set(name, value); return nil })
	}
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		if err := api.ResolveScope(ctx, q); err != nil {
			return err
		}
		tokens, next, doc, err := api.Tokens(ctx, q)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		if next != "" {
			_, _ = fmt.Fprintf(std.Err, "This is not the whole list: continue with --after %q\n", next) // only a hint
		}
		return printTokens(std.Out, tokens)
	})
}

func fleetCordonMain(ctx context.Context, args []string, std cli.Streams) int {
	return cordon(ctx, args, std, newFleetCall("cordon", "NODE", "Keeps new viewers off a relay until you uncordon it. Current viewers stay.\n"), true)
}

func fleetUncordonMain(ctx context.Context, args []string, std cli.Streams) int {
	return cordon(ctx, args, std, newFleetCall("uncordon", "NODE", "Allows new viewers on a cordoned relay again.\n"), false)
}

func cordon(ctx context.Context, args []string, std cli.Streams, c *fleetCall, on bool) int {
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.Cordon(ctx, rest[0], on)
	})
}

func fleetKickMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("kick", "TOKEN_ID", "Closes a token: its sessions end on every relay, it is refused from now on, and a\nviewer's seat becomes free.\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.Kick(ctx, rest[0])
	})
}

// fleetCall is the command line of one of these commands.
type fleetCall struct {
	flags    *cli.FlagSet
	api, key string
	state    string
	json     bool
}

func newFleetCall(name, synopsis, about string) *fleetCall {
	c := newCall("moqmesh fleet "+name, synopsis, about)
	if synopsis == "" {
		c.withJSON()
	}
	return c
}

// newCall is the command line of any command that asks the control API.
func newCall(command, synopsis, about string) *fleetCall {
	c := &fleetCall{flags: cli.NewFlags(command, synopsis, about+fleetAbout)}
	c.flags.StringVar(&c.api, "api", "http://127.0.0.1:8080", "`URL` of the control API")
	c.flags.StringVar(&c.key, "key-file", "", "`FILE` with an operator's key")
	c.flags.StringVar(&c.state, "state", "", "state `FOLDER` of \"moqmesh up\", if it is not the default")
	return c
}

func (c *fleetCall) withJSON() *fleetCall {
	c.flags.BoolVar(&c.json, "json", false, "print the API's answer as JSON")
	return c
}

// run parses the command line, which has to have so many arguments, and does the work.
func (c *fleetCall) run(args []string, std cli.Streams, arguments int, do func(*controlapi.Client, []string) error) int {
	rest, err := c.flags.ParseArgs(args, arguments)
	if err == nil && len(rest) < arguments {
		err = c.flags.UsageErrorf("want %s", c.flags.Synopsis)
	}
	if err == nil {
		var api *controlapi.Client
		if api, err = c.open(); err == nil {
			err = do(api, rest)
		}
	}
	return cli.Report(std, c.flags.Name(), err)
}

func (c *fleetCall) dump(out io.Writer, doc []byte, err error) error {
	if err == nil {
		_, err = out.Write(doc)
	}
	return err
}
