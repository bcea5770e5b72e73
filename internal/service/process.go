// Package service runs the long-lived programs, so that all of them load settings, log, reload and stop alike.
//
// A program describes its configuration in [Settings], which is also all that [Check] needs, and says in a [Program]
// how it starts. [Main] connects it to the operating system. The packages below this one serve HTTP, keep certificates,
// watch credentials and stay connected to relays.
package service

import (
	"context"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/proc"
)

// Process is what a program gets from the operating system. Tests fill in what they need.
type Process struct {
	Args           []string // without the program's name
	Environ        []string // as NAME=value
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Hangups        <-chan os.Signal

	abort atomic.Pointer[func()] // see Instance.Abort
}

// LookupEnv is [os.LookupEnv] for p.Environ.
func (p *Process) LookupEnv(name string) (string, bool) {
	for _, variable := range p.Environ {
		if value, ok := strings.CutPrefix(variable, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// Supervised is set in the environment of a program that has to stop gracefully when its parent is killed. It then
// survives the loss of its log's pipe, and repeated stop signals: Linux can send one for each thread of the parent that
// exits (PR_SET_PDEATHSIG(2const)). It also waits for its turn to stop; see [StageVariable].
const Supervised = "MOQMESH_SUPERVISED"

// Main calls run, and exits with the status that it returns. SIGINT or SIGTERM ends its context, and a second one
// ends the process at once. The heap is limited to the process's memory budget.
func Main(run func(context.Context, *Process) int) {
	proc.LimitHeap()
	hangups, stops := make(chan os.Signal, 1), make(chan os.Signal, 2)
	interruptIgnored := signal.Ignored(os.Interrupt) // as after "&" in a script; signal.Stop restores that
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Notify(stops, os.Interrupt, syscall.SIGTERM)
	p := &Process{Args: os.Args[1:], Environ: os.Environ(), Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Hangups: hangups}
	ctx, stop := context.WithCancelCause(context.Background())
	supervised, parent, stageFile := os.Getenv(Supervised) != "", os.Getppid(), os.Getenv(StageVariable)
	leaveStage := func() {}
	if supervised {
		leaveStage = joinStage(stageFile)
		signal.Ignore(syscall.SIGPIPE)
		if RestartSignal != nil {
			signal.Notify(stops, RestartSignal)
		}
	}
	go func() {
		if <-stops == RestartSignal {
			stop(errRestart)
		} else if supervised && proc.Orphaned(parent) {
			awaitLaterStages(stageFile)
		}
		if stop(nil); supervised {
			return
		}
		second := <-stops
		if interruptIgnored {
			second = syscall.SIGTERM
		}
		signal.Stop(stops) // from now on they kill the process
		if abort := p.abort.Load(); abort != nil {
			(*abort)()
		} else if self, err := os.FindProcess(os.Getpid()); err != nil || self.Signal(second) != nil {
			os.Exit(1)
		}
	}()
	status := run(ctx, p)
	leaveStage()
	os.Exit(status)
}
