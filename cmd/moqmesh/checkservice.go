package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	archiveconf "github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hls"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// service is a program beside a relay whose configuration file "moqmesh check" knows.
type service struct {
	name, what string
	// load reads a file. With check it also validates the settings, and reads the files that they name.
	load func(ctx context.Context, file string, check bool) (*config.Report, error)
}

var services = []service{
	{"ingest", "an ingest", loadIngest},
	{"hls", "an HLS server", loaderOf(func() *config.Schema[hls.Config] { return hls.Schema("") })},
	{"archive", "an archive", loaderOf(archiveconf.Schema, archiveconf.Config.CheckLimits)},
}

type checkable interface {
	Validate() config.Problems
	CheckFiles(context.Context) config.Problems
}

// loaderOf returns the load of a service. more are checks that its start only warns of.
func loaderOf[T checkable](schema func() *config.Schema[T], more ...func(T) config.Problems) func(context.Context, string, bool) (*config.Report, error) {
	return func(ctx context.Context, file string, check bool) (*config.Report, error) {
		_, rep, err := schema().Load(fileOnly(file), func(c *T, _ *config.Report) (found config.Problems) {
			if check {
				if found = (*c).Validate(); len(found) == 0 {
					found = (*c).CheckFiles(ctx)
				}
				for _, also := range more {
					found = append(found, also(*c)...)
				}
			}
			return found
		})
		return rep, err
	}
}

func fileOnly(file string) config.Sources {
	return config.Sources{Args: []string{"--", file}, Env: noVariables, ReadFile: config.ReadFile}
}

// serviceOf returns the service of which a file has the most settings, if it has more of them than of a relay. Its name breaks a tie.
func serviceOf(ctx context.Context, file string) (best service, ok bool) {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return best, false
	}
	_, asRelay, err := conf.Load([]string{"--", file}, noVariables, config.ReadFile)
	if err == nil {
		return best, false
	}
	most := len(asRelay.Origins)
	for _, s := range services {
		rep, _ := s.load(ctx, file, false) // what it knows counts, not what is wrong
		if n := len(rep.Origins); n > most || n == most && strings.Contains(filepath.Base(file), s.name) {
			best, ok, most = s, true, n
		}
	}
	return best, ok
}

// checkedLine is a problem in JSON, as the check of a relay's file gives it.
type checkedLine struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	Key    string `json:"key,omitempty"`
	Text   string `json:"text"`
}

func checkedLines(all config.Problems) []checkedLine {
	lines := make([]checkedLine, len(all))
	for i, p := range all {
		lines[i] = checkedLine{p.Origin.Name, p.Origin.Line, p.Origin.Column, p.Key, p.Text}
	}
	return lines
}

// check is "moqmesh check" of the service's file.
func (s service) check(ctx context.Context, args []string, std streams) int {
	flags := newFlags("moqmesh check", "FILE.toml", "Validates "+s.what+"'s configuration file as moqmesh-"+s.name+" would, and the files that it names.\n")
	asJSON := flags.Bool("json", false, "print one JSON object")
	strict := flags.Bool("strict", false, "treat warnings as problems")
	rest, err := flags.parse(args, 1)
	if err != nil {
		return report(std, flags.Name(), err)
	}
	rep, err := s.load(ctx, rest[0], true)
	problems, _ := errors.AsType[config.Problems](err)
	valid := err == nil && !(*strict && len(rep.Warnings) > 0)
	if *asJSON {
		e := json.NewEncoder(std.out)
		e.SetIndent("", "  ")
		if err := e.Encode(map[string]any{"file": rest[0], "valid": valid, "problems": checkedLines(problems), "warnings": checkedLines(rep.Warnings)}); err != nil {
			return report(std, flags.Name(), err)
		}
	} else {
		for _, p := range problems {
			_, _ = fmt.Fprintln(std.out, p.Error())
		}
		for _, p := range rep.Warnings {
			_, _ = fmt.Fprintln(std.out, "warning:", p.Error())
		}
		if valid {
			_, _ = fmt.Fprintf(std.out, "%s is valid for %s\n", rest[0], s.what)
		}
	}
	if !valid {
		return exitFailed
	}
	return exitOK
}
