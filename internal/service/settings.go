package service

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
	"github.com/moqmesh/moqmesh/internal/logging"
)

// Settings describes the configuration C of a program.
type Settings[C any] struct {
	Schema *config.Schema[C]
	// What names the program in a sentence, such as "an ingest"; "" = it goes without saying.
	What string
	// Logging returns the table "log".
	Logging func(C) logging.Config
	// Validate reports all that is wrong without reading a file. It may set values that depend on others.
	Validate func(*C, *config.Report) config.Problems
	// Check reports what "moqmesh check" finds beyond that, mostly in the files that the configuration names.
	Check func(context.Context, C) config.Problems

	// The rest is optional.

	// Warnings reports what is wrong, but does not keep the program from starting.
	Warnings func(C) config.Problems
	// Advice adds warnings to "moqmesh check" only, about what the running program logs by itself.
	Advice func(C) config.Problems
	// Demand is what the program needs of its host.
	Demand func(C) hostcheck.Demand
	// URLHint says where a URL belongs that was given in place of the configuration file.
	URLHint func(url string) string
}

// ConnectHint is the URLHint of a program that connects to relays.
func ConnectHint(string) string { return "give the relay as --connect URL" }

// Load merges the command line, the environment and the file, and validates the result. [config.Exit] handles the error.
func (s Settings[C]) Load(p *Process) (C, *config.Report, error) { return s.load(p, config.ReadFile) }

// ValidateFile reports what is wrong with the content of a configuration file, without reading the files that it names.
func (s Settings[C]) ValidateFile(content []byte) config.Problems {
	_, _, found := s.loadFile(fileWith(content))
	return found
}

// CheckFile reports what is wrong with the files that a valid configuration names.
func (s Settings[C]) CheckFile(ctx context.Context, content []byte) config.Problems {
	if cfg, _, found := s.loadFile(fileWith(content)); len(found) == 0 {
		return s.Check(ctx, cfg)
	}
	return nil
}

// Parse returns the settings in the content of a valid configuration file.
func (s Settings[C]) Parse(content []byte) C {
	cfg, _, _ := s.loadFile(fileWith(content))
	return cfg
}

// NeedsRestart reports whether a program that runs with one configuration file has to be restarted to take up another. If
// not, SIGHUP is enough.
func (s Settings[C]) NeedsRestart(before, after []byte) bool {
	old, _, oldProblems := s.loadFile(fileWith(before))
	next, _, problems := s.loadFile(fileWith(after))
	fixed := func(c config.Change) bool { return !c.Live }
	return len(oldProblems)+len(problems) > 0 || slices.ContainsFunc(s.Schema.Changes(old, next), fixed)
}

func fileWith(content []byte) checkedFile {
	return checkedFile{"settings.toml", func() ([]byte, error) { return content, nil }}
}

func (s Settings[C]) load(p *Process, read func(string) ([]byte, error)) (C, *config.Report, error) {
	cfg, report, err := s.Schema.Load(config.Sources{Args: p.Args, Env: p.LookupEnv, ReadFile: read}, s.Validate)
	if problems, ok := errors.AsType[config.Problems](err); ok && report.Unread && s.URLHint != nil {
		if i := slices.IndexFunc(report.Operands, isURL); i >= 0 {
			err = append(problems, config.Problem{Text: s.URLHint(report.Operands[i])})
		}
	}
	if !report.Unread && s.Warnings != nil {
		report.Warnings = append(report.Warnings, report.Locate(s.Warnings(cfg))...)
	}
	return cfg, report, err
}

func isURL(s string) bool { return strings.Contains(s, "://") }
