package launch

import (
	"io"
	"os"
	"os/exec"
	"time"
)

// Child is a process that a [Service] started before [Exec].
type Child struct {
	PID    int
	Output *os.File // see [Process.Output]
}

// begin starts a process of the service, or adopts a child in its place. Its output goes through a pipe that can outlast [Exec].
func (s Service) begin(child *Child) (*Process, error) {
	cmd := exec.Command(s.Program, s.Args...)
	p := &Process{Name: s.Name, Cmd: cmd, Exited: make(chan struct{})}
	start, wait := cmd.Start, cmd.Wait
	if child != nil {
		p.Output = child.Output
		start = func() (err error) {
			cmd.Process, err = os.FindProcess(child.PID)
			return err
		}
		wait = func() (err error) {
			cmd.ProcessState, err = cmd.Process.Wait()
			return err
		}
	} else {
		r, w, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		defer func() { _ = w.Close() }() // the child has its own copy
		p.Output = r
		cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = append(os.Environ(), s.Env...), w, w, s.Files
		bindToParent(cmd)
	}
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		_, _ = io.Copy(s.Log, p.Output) // it ends with the last writer, or the deadline
		_ = p.Output.Close()
	}()
	err := p.run(func() error {
		err := start()
		if err == nil && s.Started != nil {
			s.Started(p)
		}
		return err
	}, func() error {
		err := wait()
		_ = p.Output.SetReadDeadline(time.Now().Add(serviceTimeout)) // the program's own children may hold the pipe
		<-copied
		return err
	})
	return p, err
}
