package controlcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
)

const confirmAbout = `After a restore, no key or token of an account works and no stream is public, until an
archive has said what was withdrawn after the backup. If none can, repeat those withdrawals
yourself, and then run this. It prints the streams that are public again. What they have
sent since the backup stays private.
`

func fleetConfirmMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh fleet confirm", "", confirmAbout)
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		opened, err := api.ConfirmRestore(ctx)
		if err != nil {
			return err
		}
		lines := []string{"Keys and tokens work. Relays learn of that within seconds."}
		for _, path := range opened {
			lines = append(lines, "Public again: "+text.Printable(path))
		}
		_, err = fmt.Fprintln(std.Out, strings.Join(lines, "\n"))
		return err
	})
}
