package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
)

// Source is where a value was set.
type Source int

// The sources, lowest precedence first.
const (
	Default Source = iota
	File
	Env
	Flag
)

// Origin is the place where a value was set. The zero value means the default.
type Origin struct {
	Source Source
	Name   string // file name, environment variable, or flag with its dashes
	Line   int    // 1-based, in a file only
	Column int    // 1-based, in bytes, in a file only
}

// String gives file:line:column, the variable, the flag, or "default".
func (o Origin) String() string {
	switch {
	case o.Source == Default:
		return "default"
	case o.Line > 0:
		return fmt.Sprintf("%s:%d:%d", o.Name, o.Line, o.Column)
	}
	return o.Name
}

// Problem is an error or a warning about a configuration. It never contains secrets.
type Problem struct {
	Origin Origin
	Key    string // key as written in TOML; empty if the problem is not about a key
	Text   string // what is wrong and what is accepted
	Usage  bool   // the command line is wrong
	// Later says how the problem will be solved before the program starts, so that "moqmesh check" only warns; "" = it will not.
	Later string
}

// Error returns the place, the key if the place does not contain it, and the text.
func (p Problem) Error() string {
	var parts []string
	if p.Origin.Source != Default {
		parts = append(parts, p.Origin.String())
	}
	if p.Key != "" && p.Origin.Source <= File {
		parts = append(parts, p.Key)
	}
	return strings.Join(append(parts, p.Text), ": ")
}

// Problems are all problems of one configuration. As an error it is one line each.
type Problems []Problem

// Error joins the lines of all problems.
func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}

// Add records each error that is not nil as a problem with a key.
func (ps *Problems) Add(key string, errs ...error) {
	for _, err := range errs {
		if err != nil {
			*ps = append(*ps, Problem{Key: key, Text: err.Error(), Later: providedLater(key, err)})
		}
	}
}

// providedLater says who provides a missing file, if that is not the operator. The paths are those of our systemd units.
func providedLater(key string, err error) string {
	missing, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok || !errors.Is(missing, fs.ErrNotExist):
		return ""
	case strings.HasPrefix(missing.Path, "/run/credentials/"), missing.Path == "/var/log/moqmesh":
		return "systemd provides it when the unit starts"
	case key == "auth.scope_file":
		return "the agent writes it, so start that first"
	}
	return ""
}

// AddIf records a problem with a key if wrong is true.
func (ps *Problems) AddIf(wrong bool, key, format string, args ...any) {
	if wrong {
		ps.Add(key, fmt.Errorf(format, args...))
	}
}

// Err is ps as an error, nil when there is none.
func (ps Problems) Err() error {
	if len(ps) == 0 {
		return nil
	}
	return ps
}

// sort orders by source, strongest first, and by place within the file.
func (ps Problems) sort() {
	slices.SortStableFunc(ps, func(a, b Problem) int {
		return cmp.Or(
			cmp.Compare(b.Origin.Source, a.Origin.Source),
			cmp.Compare(a.Origin.Line, b.Origin.Line),
			cmp.Compare(a.Origin.Column, b.Origin.Column))
	})
}

// usage reports whether the command line is wrong.
func (ps Problems) usage() bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return p.Usage })
}

// Stop means that the command line asks for information instead of a run: --help, --version or --print-config.
type Stop struct{ Output string }

// Error describes the situation; the information is in Output.
func (s *Stop) Error() string { return "nothing to run: an answer was asked for" }

// Exit prints err and returns the exit status: 0 and the output on stdout for a [Stop], 2 for a wrong command line, 1
// for anything else.
func Exit(err error, stdout, stderr io.Writer) int {
	if stop, ok := errors.AsType[*Stop](err); ok {
		io.WriteString(stdout, stop.Output)
		return 0
	}
	fmt.Fprintln(stderr, err)
	if ps, ok := errors.AsType[Problems](err); ok && ps.usage() {
		return 2
	}
	return 1
}
