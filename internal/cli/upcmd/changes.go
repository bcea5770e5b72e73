package upcmd

import (
	"encoding/json"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/up"
)

// printChanges prints what a request has changed, unless it has failed.
func (c *command) printChanges(changes up.Changes, err error) error {
	switch {
	case err != nil:
	case c.json:
		err = json.NewEncoder(c.std.Out).Encode(changes)
	default:
		_, err = fmt.Fprintln(c.std.Out, changes)
	}
	return err
}
