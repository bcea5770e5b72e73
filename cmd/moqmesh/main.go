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
	"runtime"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/archivecmd"
	"github.com/moqmesh/moqmesh/internal/cli/benchcmd"
	"github.com/moqmesh/moqmesh/internal/cli/checkcmd"
	"github.com/moqmesh/moqmesh/internal/cli/controlcmd"
	"github.com/moqmesh/moqmesh/internal/cli/democmd"
	"github.com/moqmesh/moqmesh/internal/cli/mediacmd"
	"github.com/moqmesh/moqmesh/internal/cli/tokencmd"
	"github.com/moqmesh/moqmesh/internal/cli/upcmd"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func init() { runtime.LockOSThread() } // for launch.Main

func main() {
	ctx := cli.UntilSignal()
	launch.Main(func() int { return run(ctx, os.Args[1:], cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}) })
}

func commands() []cli.Command {
	return []cli.Command{
		upcmd.Up,
		upcmd.Join,
		upcmd.Server,
		upcmd.Backup,
		upcmd.Restore,
		upcmd.Move,
		mediacmd.Publish,
		mediacmd.Subscribe,
		mediacmd.Announced,
		mediacmd.Routes,
		controlcmd.Fleet,
		controlcmd.WhatIf,
		controlcmd.Account,
		controlcmd.Stream,
		controlcmd.Webhook,
		controlcmd.Apply,
		controlcmd.Audit,
		mediacmd.Fetch,
		controlcmd.Timeline,
		controlcmd.Recording,
		archivecmd.Recordings,
		archivecmd.Clip,
		tokencmd.Command,
		benchcmd.Command,
		democmd.Command,
		checkcmd.Command,
		{Name: "version", Summary: "print version and commit", Main: versionMain},
	}
}

// run is the program: it returns the exit status.
func run(ctx context.Context, args []string, std cli.Streams) int {
	if len(args) == 0 {
		fmt.Fprint(std.Err, cli.Usage("moqmesh", commands()), cli.ExitStatusHelp)
		return cli.ExitUsage
	}
	if text, asked := manual.Answer(args, conf.Build, describe); asked {
		_, _ = io.WriteString(std.Out, text)
		return cli.ExitOK
	}
	if args = cli.HelpAsFlag(args); cli.HelpWanted(args) {
		fmt.Fprint(std.Out, cli.Usage("moqmesh", commands()), cli.ExitStatusHelp)
		return cli.ExitOK
	}
	switch args[0] {
	case "demo-publisher": // a process of the demo, not for people
		return mediacmd.DemoPublisherMain(ctx, args[1:], std)
	case "-version", "--version":
		return versionMain(ctx, nil, std)
	}
	return cli.Dispatch(ctx, "moqmesh", commands(), args, std)
}

// versionMain is "moqmesh version".
func versionMain(_ context.Context, args []string, std cli.Streams) int {
	f := cli.NewFlags("moqmesh version", "", "Prints the version, the commit it was built from and the Go release.\n")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return cli.Report(std, f.Name(), err)
	}
	fmt.Fprintf(std.Out, "moqmesh %s, commit %s, %s\n", conf.Build, build.Read().Commit, runtime.Version())
	return cli.ExitOK
}
