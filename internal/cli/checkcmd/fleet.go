package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/whatif"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// checkMain is "moqmesh check": of a fleet file where the name ends in .json, else of a service's or a relay's.
func checkMain(ctx context.Context, args []string, std streams) int {
	if !slices.ContainsFunc(args, func(arg string) bool { return strings.EqualFold(filepath.Ext(arg), ".json") }) {
		for _, arg := range args {
			if s, ok := serviceOf(ctx, arg); ok {
				return s.check(ctx, args, std)
			}
		}
		return conf.CheckMain(ctx, args, std.out, std.err)
	}
	flags := newFlags("moqmesh check", "FILE.json", "Validates a fleet file as moqmesh-control would.\n")
	asJSON := flags.Bool("json", false, "print one JSON object")
	strict := flags.Bool("strict", false, "treat warnings as problems")
	rest, err := flags.parse(args, 1)
	if err != nil {
		return report(std, flags.Name(), err)
	}
	doc, err := config.ReadFile(rest[0])
	if err != nil {
		return report(std, flags.Name(), err)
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
	if err := res.print(std.out, *asJSON); err != nil {
		return report(std, flags.Name(), err)
	}
	if !res.Valid {
		return exitFailed
	}
	return exitOK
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
