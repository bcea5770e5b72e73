// Package cli is what the commands of moqmesh share: dispatch, flags, help, output and exit statuses.
package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Streams are what a command reads and writes.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Command is one word after "moqmesh".
type Command struct {
	Name, Summary string
	Main          func(ctx context.Context, args []string, std Streams) int
}

// commandLine is a command that keeps its flags and arguments in a struct.
type commandLine interface {
	Parse(args []string) error
	Run(ctx context.Context, std Streams) error
}

// NewCommand is "moqmesh NAME", which parses a new command line and runs it.
func NewCommand[L commandLine](name, summary string, newLine func() L) Command {
	return Command{name, summary, func(ctx context.Context, args []string, std Streams) int {
		line := newLine()
		err := line.Parse(args)
		if err == nil {
			err = line.Run(ctx, std)
		}
		return Report(std, "moqmesh "+name, err)
	}}
}

// HelpAsFlag makes "COMMAND -h" of "help COMMAND".
func HelpAsFlag(args []string) []string {
	if len(args) > 1 && args[0] == "help" {
		return append(slices.Clone(args[1:]), "-h")
	}
	return args
}

// HelpWanted says whether args begin with a wish for help.
func HelpWanted(args []string) bool {
	return slices.Contains([]string{"-h", "-help", "--help", "help"}, args[0])
}

// Dispatch runs the command that args begins with, or says which there are.
func Dispatch(ctx context.Context, program string, list []Command, args []string, std Streams) int {
	if len(args) == 0 {
		fmt.Fprint(std.Err, Usage(program, list))
		return ExitUsage
	}
	if args = HelpAsFlag(args); HelpWanted(args) {
		if o, ok := std.Out.(*outline); ok {
			o.commands = list
		} else {
			fmt.Fprint(std.Out, Usage(program, list))
		}
		return ExitOK
	}
	i := slices.IndexFunc(list, func(c Command) bool { return c.Name == args[0] })
	if i < 0 {
		names := make([]string, len(list))
		for i, c := range list {
			names[i] = c.Name
		}
		return Report(std, program, &UsageError{program, fmt.Errorf("unknown command %q%s", text.FileName(args[0]), config.Meant(args[0], names))})
	}
	return list[i].Main(ctx, args[1:], std)
}

// DispatchOrFirst is dispatch for a list whose first command is the default.
func DispatchOrFirst(ctx context.Context, program string, list []Command, args []string, std Streams) int {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") && !HelpWanted(args) {
		return list[0].Main(ctx, args, std)
	}
	return Dispatch(ctx, program, list, args, std)
}

// Usage lists the commands of a program.
func Usage(program string, list []Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s COMMAND [arguments]\n\n", program)
	w := tabwriter.NewWriter(&b, 0, 8, 2, ' ', 0)
	for _, c := range list {
		fmt.Fprintf(w, "  %s\t%s\n", c.Name, c.Summary)
	}
	w.Flush()
	fmt.Fprintf(&b, "\nRun \"%s COMMAND -h\" for details.\n", program)
	return b.String()
}
