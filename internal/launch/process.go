// Package launch runs other programs as child processes, for "moqmesh up", the demo, benchmarks and tests.
//
// [Start] returns a [Process], which can be awaited until it is ready, and stopped. A [Service] restarts a program
// when it exits. On Linux a child gets SIGTERM when its parent dies, even by SIGKILL.
package launch

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"time"
)

// Process is a program that has been started. Do not call Wait on its Cmd.
type Process struct {
	Name   string // for errors
	Cmd    *exec.Cmd
	Exited chan struct{} // closed once it has exited and its output is written
	Err    error         // the result of [exec.Cmd.Wait]; valid after Exited
	Output *os.File      // the pipe from which a [Service] reads what it writes; nil for other processes
}

// Start starts cmd. A nil Stderr becomes a new [Log], and a nil Stdout goes where Stderr does.
func Start(name string, cmd *exec.Cmd) (*Process, error) {
	if cmd.Stderr == nil {
		cmd.Stderr = new(Log)
	}
	if cmd.Stdout == nil {
		cmd.Stdout = cmd.Stderr
	}
	bindToParent(cmd)
	p := &Process{Name: name, Cmd: cmd, Exited: make(chan struct{})}
	if err := p.run(cmd.Start, cmd.Wait); err != nil {
		return nil, err
	}
	return p, nil
}

// run calls start, and after its success has wait called in the background.
func (p *Process) run(start, wait func() error) error {
	var err error
	onLastingThread(func() { err = start() }, func() {
		if err == nil {
			p.Err = wait()
			close(p.Exited)
		}
	})
	if err != nil {
		return fmt.Errorf("start %s: %w", p.Name, err)
	}
	return nil
}

// StartPiped is like [Start], and also returns the program's standard output, which the caller closes. Unlike
// [exec.Cmd.StdoutPipe], it stays readable after the program has exited.
func StartPiped(name string, cmd *exec.Cmd) (*Process, io.ReadCloser, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	cmd.Stdout = w
	p, err := Start(name, cmd)
	_ = w.Close() // the child has its own copy
	if err != nil {
		return nil, nil, errors.Join(err, r.Close())
	}
	return p, r, nil
}

// PID returns the process id.
func (p *Process) PID() int { return p.Cmd.Process.Pid }

// Running reports whether Exited is still open.
func (p *Process) Running() bool {
	select {
	case <-p.Exited:
		return false
	default:
		return true
	}
}

// Wait waits for the program to exit, and returns Err with the end of its log.
func (p *Process) Wait() error {
	<-p.Exited
	return p.Explain(p.Err)
}

// Signal sends a signal, unless the program has exited.
func (p *Process) Signal(s os.Signal) { _ = p.Cmd.Process.Signal(s) }

// Stop sends a signal, kills the program if it is still running after grace, and waits for it. Windows has no such
// signals, so there it is killed at once.
func (p *Process) Stop(s os.Signal, grace time.Duration) {
	if runtime.GOOS == "windows" {
		s = os.Kill
	}
	p.Signal(s)
	select {
	case <-p.Exited:
	case <-time.After(grace):
		p.Kill()
	}
}

// Kill kills the program and its process group, if it has its own, and waits for it.
func (p *Process) Kill() {
	if p.Running() {
		killGroup(p.PID())
		p.Signal(os.Kill)
	}
	<-p.Exited
}

// Explain adds the program's name to an error, and the end of its output if that goes to a [Log]. nil stays nil.
func (p *Process) Explain(err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("%s: %w", p.Name, err)
	if log, ok := p.Cmd.Stderr.(*Log); ok {
		return log.Explain(err)
	}
	return err
}
