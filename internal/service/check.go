package service

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
	"github.com/moqmesh/moqmesh/internal/text"
)

const checkUsage = `Usage: moqmesh check [--host] [--json] [--strict] [FILE.toml]
       moqmesh check [--json] [--strict] FILE.json   a fleet file

Validates the configuration file of a relay, control API, agent, ingest, archive, HLS
server or "moqmesh up", and the files that it names. The program is recognised by the
file's keys. Environment variables are ignored. A missing file that the agent or systemd
provides later is only a warning.

  --host    also compare the limits of this machine with a relay's configuration;
            the file is then optional
  --json    print one JSON object
  --strict  treat warnings and findings about the machine as problems

Exit status: 0 valid, 1 problems, 2 wrong usage.
`

// result is what a check found.
type result struct {
	File     string              `json:"file,omitempty"`
	Valid    bool                `json:"valid"`
	Problems []line              `json:"problems"`
	Warnings []line              `json:"warnings"`
	Host     []hostcheck.Finding `json:"host,omitempty"`

	what string // see Settings.What
}

// line is a problem in JSON. Line and Column are 0 when it has no place.
type line struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	Key    string `json:"key,omitempty"`
	Text   string `json:"text"`

	human string
}

func lines(ps config.Problems) []line {
	out := make([]line, len(ps))
	for i, p := range ps {
		out[i] = line{p.Origin.Name, p.Origin.Line, p.Origin.Column, p.Key, p.Text, p.Error()}
	}
	return out
}

// Check is "moqmesh check" for the given programs, of which the first is the default. args are the words after "check".
// It prints every problem and returns the exit status.
func Check(ctx context.Context, args []string, stdout, stderr io.Writer, programs ...Checker) int {
	fs := flag.NewFlagSet("check", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	toggle := func(name string) *bool {
		on := new(bool)
		fs.BoolFunc(name, "", func(written string) error {
			var ok bool
			if *on, ok = config.ParseBool(written); !ok {
				return errors.New("want true or false")
			}
			return nil
		})
		return on
	}
	host, asJSON, strict := toggle("host"), toggle("json"), toggle("strict")
	var files []string
	err := fs.Parse(args)
	for ; err == nil && fs.NArg() > 0; err = fs.Parse(fs.Args()[1:]) { // flags may follow the file
		files = append(files, fs.Arg(0))
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		_, _ = io.WriteString(stdout, checkUsage)
		return 0
	case err != nil:
		return misused(stderr, err.Error())
	case len(files) > 1:
		var shown []string
		for _, arg := range files {
			shown = append(shown, text.FileName(arg))
		}
		return misused(stderr, fmt.Sprintf("one file at most; found %q", shown))
	case len(files) == 0 && !*host:
		return misused(stderr, "no FILE to check")
	}
	file := newCheckedFile(cmp.Or(files...))
	res := recognise(file, programs).check(ctx, file, *host)
	res.Valid = len(res.Problems) == 0 && !(*strict && len(res.Warnings)+len(res.Host) > 0)
	if err := ctx.Err(); err != nil {
		_, _ = fmt.Fprintln(stderr, context.Cause(ctx))
		return 1
	}
	return res.print(*asJSON, stdout)
}

func misused(stderr io.Writer, why string) int {
	_, _ = fmt.Fprintf(stderr, "moqmesh check: %s\n\n%s", why, checkUsage)
	return 2
}

func (res result) print(asJSON bool, w io.Writer) int {
	if asJSON {
		enc := json.NewEncoder(w)
		enc.SetIndent("", "  ")
		if err := enc.Encode(res); err != nil {
			return 1
		}
	} else {
		res.printText(w)
	}
	if !res.Valid {
		return 1
	}
	return 0
}

func (res result) printText(w io.Writer) {
	for _, p := range res.Problems {
		_, _ = fmt.Fprintln(w, p.human)
	}
	for _, p := range res.Warnings {
		_, _ = fmt.Fprintln(w, "warning:", p.human)
	}
	for _, f := range res.Host {
		_, _ = fmt.Fprintln(w, "host:", f)
	}
	if res.Valid && res.File != "" {
		_, _ = fmt.Fprintln(w, strings.TrimSuffix(res.File+" is valid for "+res.what, " for "))
	}
}
