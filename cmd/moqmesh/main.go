// Command moqmesh is the people's tool of the relay: it publishes and reads
// broadcasts, lists them, makes tokens and checks configuration files.
//
//	moqmesh COMMAND [arguments]
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func main() {
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as nohup asks
		ends = append(ends, syscall.SIGHUP) // the terminal was closed
	}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	// A second signal ends the program at once, unless it follows within moments: timeout(1) signals the program
	// and then its process group.
	context.AfterFunc(ctx, func() { time.AfterFunc(250*time.Millisecond, stop) })
	os.Exit(run(ctx, os.Args[1:], streams{os.Stdin, os.Stdout, os.Stderr}))
}

// streams are what a command reads and writes.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

// command is one word after "moqmesh".
type command struct {
	name, summary string
	main          func(ctx context.Context, args []string, std streams) int
}

// commandLine is a command that keeps its flags and arguments in a struct.
type commandLine interface {
	parse(args []string) error
	run(ctx context.Context, std streams) error
}

// newCommand is "moqmesh NAME", which parses a new command line and runs it.
func newCommand[L commandLine](name, summary string, newLine func() L) command {
	return command{name, summary, func(ctx context.Context, args []string, std streams) int {
		line := newLine()
		err := line.parse(args)
		if err == nil {
			err = line.run(ctx, std)
		}
		return report(std, "moqmesh "+name, err)
	}}
}

func commands() []command {
	return []command{
		newCommand("publish", "publish video, lines, a file or generated frames", newPublish),
		newCommand("subscribe", "print the frames of a track, or record video", newSubscribe),
		newCommand("announced", "list the broadcasts of a relay", newAnnounced),
		newCommand("routes", "show where a relay pulls broadcasts from, and why", newRoutes),
		{"fleet", "list and manage the relays of a control API", fleetMain},
		newCommand("what-if", "predict what a failure, a price or a new region does to a fleet", newWhatIf),
		{"account", "manage the accounts of a control API", accountMain},
		{"stream", "manage the streams of accounts, and get keys and tokens for them", streamMain},
		{"webhook", "manage the webhooks of accounts", webhookMain},
		{"apply", "create and update accounts and streams from a file", applyMain},
		{"audit", "show who changed what at a control API", auditMain},
		newCommand("fetch", "print one group of a track", newFetch),
		{"recording", "list and delete the recordings of accounts, through the control API", recordingMain},
		newCommand("recordings", "list, open or delete the recordings of one archive", newRecordings),
		newCommand("clip", "save a span of a recording as an MP4 file", newClip),
		{"token", "create keys, sign and verify tokens", tokenMain},
		{"bench", "measure relays under load", benchMain},
		{"demo", "run a small fleet on this machine, and a page to watch it", demoMain},
		{"check", "validate a configuration file, or a fleet file", checkMain},
		{"version", "print version and commit", versionMain},
	}
}

// run is the program: it returns the exit status.
func run(ctx context.Context, args []string, std streams) int {
	if len(args) == 0 {
		fmt.Fprint(std.err, usage("moqmesh", commands()), statuses)
		return exitUsage
	}
	if text, asked := manual.Answer(args, conf.Build, describe); asked {
		io.WriteString(std.out, text)
		return exitOK
	}
	if args = turned(args); helpWanted(args) {
		fmt.Fprint(std.out, usage("moqmesh", commands()), statuses)
		return exitOK
	}
	switch args[0] {
	case "demo-publisher": // a process of the demo, not for people
		return demoPublisherMain(ctx, args[1:], std)
	case "-version", "--version":
		return versionMain(ctx, nil, std)
	}
	return dispatch(ctx, "moqmesh", commands(), args, std)
}

// turned makes "COMMAND -h" of "help COMMAND".
func turned(args []string) []string {
	if len(args) > 1 && args[0] == "help" {
		return append(slices.Clone(args[1:]), "-h")
	}
	return args
}

// helpWanted says whether args begin with a wish for help.
func helpWanted(args []string) bool {
	return slices.Contains([]string{"-h", "-help", "--help", "help"}, args[0])
}

// dispatch runs the command that args begins with, or says which there are.
func dispatch(ctx context.Context, program string, list []command, args []string, std streams) int {
	if len(args) == 0 {
		fmt.Fprint(std.err, usage(program, list))
		return exitUsage
	}
	if args = turned(args); helpWanted(args) {
		if o, ok := std.out.(*outline); ok {
			o.commands = list
		} else {
			fmt.Fprint(std.out, usage(program, list))
		}
		return exitOK
	}
	i := slices.IndexFunc(list, func(c command) bool { return c.name == args[0] })
	if i < 0 {
		names := make([]string, len(list))
		for i, c := range list {
			names[i] = c.name
		}
		return report(std, program, &usageError{program, fmt.Errorf("unknown command %q%s", text.FileName(args[0]), config.Meant(args[0], names))})
	}
	return list[i].main(ctx, args[1:], std)
}

// dispatchOrFirst is dispatch for a list whose first command is the default.
func dispatchOrFirst(ctx context.Context, program string, list []command, args []string, std streams) int {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") && !helpWanted(args) {
		return list[0].main(ctx, args, std)
	}
	return dispatch(ctx, program, list, args, std)
}

// versionMain is "moqmesh version".
func versionMain(_ context.Context, args []string, std streams) int {
	f := newFlags("moqmesh version", "", "Prints the version, the commit it was built from and the Go release.\n")
	if _, err := f.parse(args, 0); err != nil {
		return report(std, f.Name(), err)
	}
	fmt.Fprintf(std.out, "moqmesh %s, commit %s, %s\n", conf.Build, build.Read().Commit, runtime.Version())
	return exitOK
}
