package controlcmd

import (
	"context"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
)

const confirmAbout = `Makes the streams public again that a restore has left private, because nothing said
whether they were closed after the backup, and prints them. First run "moqmesh stream
change --public=no" on those that were. What they have sent since the backup stays private.
`

func fleetConfirmMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh fleet confirm", "", confirmAbout)
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		all, err := api.Streams(ctx, "")
		if err != nil {
			return err
		}
		for _, v := range all {
			if !v.Unconfirmed {
				continue
			}
			if err := api.Stream(v.ID).Change(ctx, controlapi.Fields{"public": true}); err != nil {
				return err
			}
			if _, err := fmt.Fprintf(std.Out, "%s/%s\n", v.Scope, v.Namespace); err != nil {
				return err
			}
		}
		return nil
	})
}
