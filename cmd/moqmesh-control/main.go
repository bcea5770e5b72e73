// Command moqmesh-control runs the control API of a fleet of relays and maintains its store.
//
//	moqmesh-control [COMMAND] [flags]
//
// Without a command it serves. SIGINT and SIGTERM stop it after requests in progress, SIGHUP reloads the settings,
// the fleet file and the keys.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/internal/service"
)

func main() { service.Main(run) }

func start(ctx context.Context, cfg conf.Control, out service.Output) (none service.Instance[conf.Control], err error) {
	s, err := control.New(ctx, cfg, out.Log)
	if problems, ok := errors.AsType[fleet.Problems](err); ok {
		return none, config.Problems{{Text: problems.Error()}} // printed as they are: each line names the file
	}
	if err != nil {
		return none, err
	}
	if err := s.Listen(); err != nil {
		return none, errors.Join(err, s.Close())
	}
	return service.Instance[conf.Control]{Run: s.Run, ReloadFiles: s.Reload}, nil
}

// program is the environment of a command.
type program struct {
	env      func(string) (string, bool)
	in       io.Reader
	out, err io.Writer
}

type command struct {
	name, argument, summary string
	main                    func(ctx context.Context, p program, argument string, flags []string) error // nil = it serves
}

func commands() []command {
	return []command{
		{"serve", "", "run the API; the default command", nil},
		{"migrate", "", "update the store to this program's schema", migrate},
		{"backup", "FILE", "write the whole store, secrets included, to a new file; - = standard output", backup},
		{"restore", "FILE", "fill an empty store from a backup, - = standard input", restore},
		{"rotate-key", "", "create a new key to sign tokens; it is used after a minute, and earlier ones stay valid for 7 days", rotateKey},
		{"revoke-keys", "", "after a leak: replace all keys that sign tokens at once, which ends every session", revokeKeys},
		{"operator-key", "", "print a new key to add to the file of operators' keys", operatorKey},
		{"node-token", "URL", "print the token with which the relay at URL reads its peers", nodeToken},
	}
}

// usageError is an error in the command line.
type usageError struct{ text string }

func (e usageError) Error() string { return e.text }

// run returns the exit status.
func run(ctx context.Context, process *service.Process) int {
	args, p := process.Args, program{process.LookupEnv, process.Stdin, process.Stdout, process.Stderr}
	if text, asked := manual.Answer(args, build.Read().Version, describe); asked {
		io.WriteString(p.out, text)
		return 0
	}
	list := commands()
	c := list[0]
	if len(args) > 0 {
		if i := slices.IndexFunc(list, func(c command) bool { return c.name == args[0] }); i >= 0 {
			c, args = list[i], args[1:]
		} else if hint := misspelt(list, args[0]); hint != "" {
			return p.end(command{name: args[0]}, usageError{"unknown command" + hint})
		}
	}
	if slices.Contains(args, "-h") || slices.Contains(args, "--help") {
		p.help()
		return 0
	}
	if c.main == nil {
		process.Args = args
		return service.Program[conf.Control]{Settings: conf.Settings(), Start: start}.Run(ctx, process)
	}
	argument := ""
	if c.argument != "" {
		if len(args) == 0 || strings.HasPrefix(args[0], "--") {
			return p.end(c, usageError{"want " + c.argument + ", and settings behind it"})
		}
		argument, args = args[0], args[1:]
	}
	return p.end(c, c.main(ctx, p, argument, args))
}

// misspelt returns a hint if word resembles a command and is not a file.
func misspelt(list []command, word string) string {
	if _, err := os.Stat(word); err == nil || strings.HasPrefix(word, "-") {
		return ""
	}
	names := make([]string, len(list))
	for i, c := range list {
		names[i] = c.name
	}
	return config.Meant(word, names)
}

// end prints the result of a command and returns the exit status: 0 = success, 1 = failure, 2 = wrong usage.
func (p program) end(c command, err error) int {
	var stop *config.Stop
	var problems config.Problems
	var usage usageError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &stop), errors.As(err, &problems):
		return config.Exit(err, p.out, p.err)
	}
	fmt.Fprintf(p.err, "moqmesh-control %s: %v\n", c.name, err)
	if errors.As(err, &usage) {
		return 2
	}
	return 1
}

const storeCommands = `Commands that use the store read its settings from flags or from the API's file:
moqmesh-control backup copy.jsonl /etc/moqmesh/control.toml
`

// help prints the commands and settings.
func (p program) help() {
	fmt.Fprint(p.out, "Usage: moqmesh-control [COMMAND] [flags]\n\n")
	w := tabwriter.NewWriter(p.out, 0, 8, 2, ' ', 0)
	for _, c := range commands() {
		fmt.Fprintf(w, "  %s\t%s\n", strings.TrimSpace(c.name+" "+c.argument), c.summary)
	}
	w.Flush()
	fmt.Fprint(p.out, "\n"+storeCommands+"\n")
	_, _, err := conf.Load([]string{"--help"}, p.env, config.ReadFile)
	config.Exit(err, p.out, p.err)
}

// describe is this program for its man page and for completions.
func describe() manual.Command {
	m := conf.Manual()
	m.Synopsis = "[COMMAND] [FLAGS] [FILE.toml]"
	m.About += "\n\n" + strings.Replace(storeCommands, "\n", "\n\n  ", 1) // an example
	for _, c := range commands() {
		m.Commands = append(m.Commands, manual.Command{Name: m.Name + " " + c.name, Summary: c.summary, Synopsis: c.argument})
	}
	return m
}
