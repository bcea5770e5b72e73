package checkcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

func checkFleet(args []string, std cli.Streams) int {
	flags := cli.NewFlags("moqmesh check", "FILE.json", "Validates a fleet file as moqmesh-control would.\n")
	asJSON := flags.Bool("json", false, "print one JSON object")
	strict := flags.Bool("strict", false, "treat warnings as problems")
	rest, err := flags.ParseArgs(args, 1)
	if err != nil {
		return cli.Report(std, flags.Name(), err)
	}
	doc, err := config.ReadFile(rest[0])
	if err != nil {
		return cli.Report(std, flags.Name(), err)
	}
	res := checkedFleet{File: rest[0], Problems: fleet.Problems{}, Warnings: fleet.Problems{}, SinglePoints: []whatif.SinglePoint{}}
	f, err := fleet.Parse(text.Decode(doc))
	if err == nil {
		res.Warnings = append(res.Warnings, f.Warnings.In(res.File)...)
		res.SinglePoints = whatif.SinglePoints(f)
	} else if found, ok := errors.AsType[fleet.Problems](err); ok {
		res.Problems = found.In(res.File)
	}
	res.Valid = err == nil && !(*strict && len(res.Warnings) > 0)
	if err := res.print(std.Out, *asJSON); err != nil {
		return cli.Report(std, flags.Name(), err)
	}
	if !res.Valid {
		return cli.ExitFailed
	}
	return cli.ExitOK
}

// checkedFleet is what was found in a fleet file.
type checkedFleet struct {
	File     string         `json:"file"`
	Valid    bool           `json:"valid"`
	Problems fleet.Problems `json:"problems"`
	Warnings fleet.Problems `json:"warnings"`
	// SinglePoints do not fail --strict: a small fleet has some by design.
	SinglePoints []whatif.SinglePoint `json:"single_points_of_failure"`
}

func (c checkedFleet) print(out io.Writer, asJSON bool) error {
	if asJSON {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(c)
	}
	for _, p := range c.Problems {
		fmt.Fprintln(out, p)
	}
	for _, p := range c.Warnings {
		fmt.Fprintln(out, "warning:", p)
	}
	for _, p := range c.SinglePoints {
		if _, err := fmt.Fprintln(out, "warning:", p); err != nil {
			return err
		}
	}
	if c.Valid {
		fmt.Fprintf(out, "%s is valid\n", c.File)
	}
	return nil
}
