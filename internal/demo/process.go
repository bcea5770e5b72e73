package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"sync"
	"time"
)

// patience is how long a program may take to start, or to end before it is killed.
const patience = 15 * time.Second

// Process is a program of the demo.
type Process struct {
	Name    string // for errors
	Program string // path
	Args    []string
	Env     []string  // besides that of this program, as NAME=VALUE
	Log     *Log      // gets all that it writes; errors show its end
	Notices io.Writer // gets a line when it has ended, and when it starts again
	PIDFile string    // gets its process id; "" = none
	// Again is how long after its end it is started again; 0 = its end is an error. So is one
	// within that time of its start, unless somebody has killed it.
	Again time.Duration
	// Kill kills the program with each value, as "kill -9" does.
	Kill <-chan struct{}
}

// Run runs the program until ctx ends, then interrupts it, waits and returns nil. That it
// cannot be started, or ends for good by itself, is an error that names it.
func (p Process) Run(ctx context.Context) error {
	for {
		began := time.Now()
		killed, err := p.once(ctx)
		if err == nil {
			return nil
		}
		if p.Again == 0 || !killed && time.Since(began) < p.Again {
			return p.Explain(err)
		}
		fmt.Fprintf(p.Notices, "%v; it starts again in %v\n", err, p.Again)
		select {
		case <-time.After(p.Again):
			fmt.Fprintf(p.Notices, "%s starts again\n", p.Name)
		case <-ctx.Done():
			return nil
		}
	}
}

// Explain adds the end of the log to an error.
func (p Process) Explain(err error) error {
	if tail := p.Log.Tail(); tail != "" {
		return fmt.Errorf("%w; the end of its log:\n%s", err, tail)
	}
	return err
}

// once runs it once. killed: its end was not of its own making.
func (p Process) once(ctx context.Context) (killed bool, err error) {
	// The kernel ends the child with the thread that started it (see attributes).
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(ctx, p.Program, p.Args...)
	cmd.Stdout, cmd.Stderr = p.Log, p.Log
	cmd.Env = append(os.Environ(), p.Env...)
	cmd.SysProcAttr = attributes()
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = patience
	if err := cmd.Start(); err != nil {
		if ctx.Err() != nil {
			return false, nil
		}
		return false, fmt.Errorf("start %s: %w", p.Name, err)
	}
	var killer sync.WaitGroup
	ended := make(chan struct{})
	killer.Go(func() {
		select {
		case <-p.Kill:
			cmd.Process.Kill()
		case <-ended:
		}
	})
	defer killer.Wait()
	defer close(ended)
	if p.PIDFile != "" {
		if err = writePID(p.PIDFile, cmd.Process.Pid); err != nil {
			cmd.Cancel()
		}
	}
	cmd.Wait() // the process's state tells more
	if err != nil || ctx.Err() != nil {
		return false, err
	}
	return !cmd.ProcessState.Exited(), fmt.Errorf("%s has ended (%v)", p.Name, cmd.ProcessState)
}

// writePID replaces the file at once: agents and people read it at any time, and must not find it empty.
func writePID(name string, pid int) error {
	if err := os.WriteFile(name+".new", []byte(strconv.Itoa(pid)+"\n"), 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}
