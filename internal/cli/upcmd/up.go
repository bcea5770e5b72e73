// Package upcmd is "moqmesh up" and "moqmesh join".
package upcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Up is "moqmesh up".
var Up = cli.Command{Name: "up", Summary: "run a complete streaming service on this machine", Main: upMain}

const upAbout = `Runs a relay, the control API, an ingest, an archive and an HLS server, and prints where
to stream, where to watch, and the operator's page. With the public host NAME of this
machine it gets a certificate from Let's Encrypt. Without one, only this machine can
connect. If ffmpeg is installed, it also runs a transcoder.

Keys, accounts and recordings are kept in the state folder. So are NAME and the settings
among the flags, so "moqmesh up" alone continues as before, also on a machine that has
joined a fleet. An empty value, as in --tls-cert=, removes a remembered flag.

--reload applies changed settings to the running service, and restarts only the programs
concerned. If they are wrong, it goes on unchanged. --upgrade does the same for newly
installed programs. Both exit with 4 if no service takes their request.
`

// pathFlags name files, and are remembered as absolute paths.
var pathFlags = []string{"config", "tls-cert", "tls-key", "acme-root", "acme-folder", "acme-eab-key-file"}

// command is what the command lines of up and join share.
type command struct {
	flags   *cli.FlagSet
	options up.Options
	folders folderFlags
	json    bool
	std     cli.Streams
}

// newCommand has a flag for each setting, except those whose keys are in without.
func newCommand(f *cli.FlagSet, std cli.Streams, without ...string) *command {
	c := &command{flags: f, std: std, options: up.Options{Flags: make(map[string]string), Notices: std.Err}}
	c.folders.add(f)
	f.BoolVar(&c.json, "json", false, "print the addresses and keys as one line of JSON")
	f.BoolVar(&c.options.Verbose, "verbose", false, "print the whole logs of the programs, and not only their warnings")
	c.setting("config", "settings `FILE` (default: up.toml in the state folder, if it exists)")
	for _, key := range up.Schema.Keys() {
		if key.Flag == "" || slices.Contains(without, key.Name) {
			continue
		}
		if value := strings.Trim(key.Default, `"`); value != "" && value != "0" {
			key.Help += " (default: " + value + ")"
		}
		c.setting(key.Flag, key.Help)
	}
	return c
}

func (c *command) setting(name, help string) {
	c.flags.Func(name, help, func(value string) (err error) {
		if value != "" && slices.Contains(pathFlags, name) {
			value, err = filepath.Abs(value)
		}
		c.options.Flags[name] = value
		return err
	})
}

// parse returns the one argument that is not a flag; "" = there is none.
func (c *command) parse(args []string) (string, error) {
	rest, err := c.flags.ParseArgs(args, 1)
	if err != nil {
		return "", err
	}
	c.options.Folder, c.options.Bin, err = c.folders.find()
	if err != nil {
		return "", err
	}
	c.options.Program, err = os.Executable()
	return strings.Join(rest, ""), err
}

func (c *command) run(ctx context.Context) error {
	signal.Ignore(syscall.SIGPIPE)  // the service outlasts a reader of its output
	if !cli.IsTerminal(c.std.Err) { // in a terminal, SIGHUP means that it was closed, and ends the service
		c.options.Hangups = cli.TakeHangups()
	}
	c.options.Ready, c.options.Secrets = c.print, c.json || cli.IsTerminal(c.std.Out)
	c.options.OutputFlags = []string{fmt.Sprint("--json=", c.json), fmt.Sprint("--verbose=", c.options.Verbose)}
	return up.Run(ctx, c.options)
}

// report returns the exit status. The unit does not restart a member that exits with ExitRefused, and the package's script restarts
// a service for which --upgrade exits with ExitNotFound.
func (c *command) report(err error) int {
	status := cli.Report(c.std, c.flags.Name(), err)
	switch {
	case errors.Is(err, up.ErrRemoved):
		return cli.ExitRefused
	case errors.Is(err, state.ErrNotListening):
		return cli.ExitNotFound
	}
	return status
}

func upMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCommand(cli.NewFlags("moqmesh up", "[NAME]", upAbout), std)
	show := c.flags.Bool("show", false, "print the addresses and keys of the running service, and exit")
	reload := c.flags.Bool("reload", false, "make the running service apply up.toml and the given flags, and exit")
	upgrade := c.flags.Bool("upgrade", false, "make the running service change to this program and those in --bin, and exit")
	dryRun := c.flags.Bool("dry-run", false, "check the settings and try the programs, and exit without changing anything")
	export := c.flags.String("write", "", "write configuration files for running the programs on their own into this `FOLDER`, and exit")
	name, err := c.parse(args)
	if name != "" {
		c.options.Flags["name"] = name
	}
	switch {
	case err != nil:
	case strings.HasSuffix(name, ".toml"):
		err = c.flags.UsageErrorf("give a settings file as --config FILE")
	case *reload && (*upgrade || *dryRun), *upgrade && *dryRun:
		err = c.flags.UsageErrorf("give only one of --reload, --upgrade and --dry-run")
	case *show:
		var s up.Summary
		if s, err = up.Show(ctx, c.options); err == nil {
			c.print(s)
		}
	case *reload:
		err = c.printChanges(up.Reload(ctx, c.options))
	case *upgrade && len(c.options.Flags) > 0:
		err = c.flags.UsageErrorf("--upgrade takes no settings: apply them afterwards with --reload")
	case *upgrade:
		err = c.printChanges(up.Upgrade(ctx, c.options))
	case *dryRun:
		err = up.DryRun(ctx, c.options)
	case *export != "":
		if err = up.Export(ctx, c.options, *export); err == nil {
			err = c.printExported(*export)
		}
	default:
		err = c.run(ctx)
	}
	return c.report(err)
}
