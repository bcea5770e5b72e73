package conf

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
	"github.com/moqmesh/moqmesh/internal/text"
)

const checkUsage = `Usage: moqmesh check [--host] [--json] [--strict] [FILE.toml]
       moqmesh check [--json] [--strict] FILE.json   a fleet file

Validates a relay's configuration file as moqmesh-relay does when it starts, and the
files that it names. An ingest's file is known by its keys, and checked as that, without
--host. Environment variables are ignored. For the control API and the
agent, use --print-config of moqmesh-control and moqmesh-meter.

  --host    also compare the limits of this machine with the configuration;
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

// CheckMain is "moqmesh check": args are the words after "check". It prints
// every problem and returns the exit status.
func CheckMain(ctx context.Context, args []string, stdout, stderr io.Writer) int {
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
	switch err := fs.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		io.WriteString(stdout, checkUsage)
		return 0
	case err != nil:
		return misused(stderr, err.Error())
	case fs.NArg() > 1:
		var shown []string
		for _, arg := range fs.Args() {
			shown = append(shown, text.FileName(arg))
		}
		return misused(stderr, fmt.Sprintf("one file at most, after the options; found %q", shown))
	case fs.NArg() == 0 && !*host:
		return misused(stderr, "no FILE to check")
	}
	res := check(fs.Arg(0), *host)
	res.Valid = len(res.Problems) == 0 && !(*strict && len(res.Warnings)+len(res.Host) > 0)
	if err := ctx.Err(); err != nil {
		fmt.Fprintln(stderr, context.Cause(ctx))
		return 1
	}
	return res.print(*asJSON, stdout)
}

func misused(stderr io.Writer, why string) int {
	fmt.Fprintf(stderr, "moqmesh check: %s\n\n%s", why, checkUsage)
	return 2
}

// check looks at one file, or with an empty name at the defaults.
func check(name string, host bool) result {
	r, rep := Default(), Report{}
	var problems config.Problems
	if name != "" {
		var err error
		r, rep, err = Load([]string{"--", name}, noEnv, config.ReadFile)
		errors.As(err, &problems)
		if !rep.Unread {
			problems = append(problems, rep.Locate(slices.Concat(MissingFiles(r), absentFiles(r)))...)
			rep.Warnings = append(rep.Warnings, rep.Locate(EndedCertificates(r, time.Now()))...)
		}
	}
	res := result{File: name, Problems: lines(problems), Warnings: lines(rep.Warnings)}
	if !host {
		return res
	}
	readings, err := hostcheck.Read()
	if err != nil {
		res.Problems = append(res.Problems, line{Text: err.Error(), human: err.Error()})
	}
	res.Host = hostcheck.Evaluate(readings, hostcheck.Demand{Sessions: r.Limits.Sessions, GSO: r.QUIC.GSO})
	return res
}

func noEnv(string) (string, bool) { return "", false }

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
		fmt.Fprintln(w, p.human)
	}
	for _, p := range res.Warnings {
		fmt.Fprintln(w, "warning:", p.human)
	}
	for _, f := range res.Host {
		fmt.Fprintln(w, "host:", f)
	}
	if res.Valid && res.File != "" {
		fmt.Fprintf(w, "%s is valid\n", res.File)
	}
}
