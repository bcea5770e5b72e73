package controlcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// recordingsFlag says what becomes of the recordings of a stream or account that is deleted; "" = nothing is chosen.
type recordingsFlag string

func addRecordingsFlag(flags *cli.FlagSet) *recordingsFlag {
	choice := new(recordingsFlag)
	flags.Func("recordings", "`CHOICE` for the recordings, if there are any: keep or delete", func(value string) error {
		if value != apitypes.KeepRecordings && value != apitypes.DeleteRecordings {
			return errors.New("want keep or delete")
		}
		*choice = recordingsFlag(value)
		return nil
	})
	return choice
}

// explain names the flag in the refusal of a deletion without it.
func (f recordingsFlag) explain(err error) error {
	if p, ok := errors.AsType[controlapi.Problem](err); ok && f == "" && p.Status == http.StatusConflict {
		return fmt.Errorf("%w, with --recordings keep or --recordings delete", err)
	}
	return err
}

func timelineKeptMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCommand("moqmesh timeline kept", "", "Lists the timelines whose stream or account has been deleted. An operator gets those of\nall accounts, unless --account names one.\n"+ownKey)
	c.withJSON()
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) (err error) {
		var scope string
		if c.account != "" {
			if scope, err = api.ScopeOf(ctx, c.account); err != nil {
				return err
			}
		}
		all, err := api.KeptTimelines(ctx, scope)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"timelines": all}, err)
		}
		return printTimelines(std.Out, all...)
	})
}
