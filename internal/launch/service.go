package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// serviceTimeout is how long a program may take to start, or to end before it is killed.
const serviceTimeout = 15 * time.Second

// ErrRestart, as the cause with which the context of [Service.Run] ends, means that the program is about to be started again.
var ErrRestart = errors.New("restarting")

// Service is a program that is restarted when it exits.
type Service struct {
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
	// MaxAgain, unless 0, has it restarted whatever went wrong. While it runs for less than this, the wait doubles up to it.
	MaxAgain time.Duration
	Files    []*os.File // that it inherits
	// Kill kills the program with each value, as "kill -9" does.
	Kill <-chan struct{}
	// Drain is how long the program is set to go on working after its stop signal. It is killed 15 seconds after that.
	Drain time.Duration
	// Restart, unless nil, is the stop signal when the context of Run ends with [ErrRestart].
	Restart os.Signal
	// Alive, unless nil, is asked every second. A program that hangs is killed, which is an end like any other.
	Alive Probe
	// Steady, unless nil, is called when a process that has run for MaxAgain is alive.
	Steady func()
	// Adopt, unless nil, takes the place of the first process.
	Adopt *Child
	// Started, unless nil, is called with each process of the program. [Exec] does not come between its start and that call.
	Started func(*Process)
	// Ended, unless nil, is called when the program has ended by itself, has hung, or cannot be started.
	Ended func(error)
}

// Run runs the program until ctx ends, then interrupts it, waits and returns nil. That it
// cannot be started, or ends for good by itself, is an error that names it.
func (s Service) Run(ctx context.Context) error {
	child := s.Adopt
	for wait := time.Duration(0); ; {
		began := time.Now()
		killed, err := s.once(ctx, child)
		child = nil
		if err == nil {
			return nil
		}
		if s.Ended != nil {
			s.Ended(err)
		}
		ran := time.Since(began)
		if s.MaxAgain == 0 && (s.Again == 0 || !killed && ran < s.Again) {
			return s.Log.Explain(err)
		}
		if wait = max(min(2*wait, s.MaxAgain), s.Again); ran >= s.MaxAgain {
			wait = s.Again
		}
		_, _ = fmt.Fprintf(s.Notices, "%v; it starts again in %v\n", err, wait)
		select {
		case <-time.After(wait):
			_, _ = fmt.Fprintf(s.Notices, "%s starts again\n", s.Name)
		case <-ctx.Done():
			return nil
		}
	}
}

// once runs the program until it exits, which is an error, or ctx ends. killed reports that a signal ended it.
func (s Service) once(ctx context.Context, child *Child) (killed bool, err error) {
	if ctx.Err() != nil && child == nil {
		return false, nil
	}
	p, err := s.begin(child)
	if err != nil {
		return false, err
	}
	defer s.stop(ctx, p)
	if s.PIDFile != "" {
		if err := writePID(s.PIDFile, p.PID()); err != nil && s.MaxAgain == 0 {
			return false, err
		} else if err != nil { // a full disk must not keep a relay down
			_, _ = fmt.Fprintf(s.Notices, "%s: %v\n", s.Name, err)
		}
	}
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	hung := make(chan error, 1)
	if s.Alive != nil {
		go func() { hung <- s.watch(watching, p) }()
	}
	select {
	case <-s.Kill:
		p.Kill()
	case err := <-hung:
		if err != nil {
			p.Kill()
			return true, fmt.Errorf("%s has %w", s.Name, err)
		}
	case <-p.Exited:
	case <-ctx.Done():
	}
	switch {
	case ctx.Err() != nil:
		return false, nil
	case p.Cmd.ProcessState == nil: // an adopted child had exited before
		return true, fmt.Errorf("%s has ended", s.Name)
	}
	return !p.Cmd.ProcessState.Exited(), fmt.Errorf("%s has ended (%v)", s.Name, p.Cmd.ProcessState)
}

// stop ends a process, unless it has exited.
func (s Service) stop(ctx context.Context, p *Process) {
	if Thaw != nil {
		p.Signal(Thaw) // a stopped process takes no stop signal
	}
	if s.Restart != nil && errors.Is(context.Cause(ctx), ErrRestart) {
		p.Signal(s.Restart)
		select {
		case <-p.Exited:
		case <-time.After(time.Second): // a program that has only just started ignores that signal
		}
	}
	p.Stop(os.Interrupt, s.StopTimeout())
}

// StopTimeout returns how long the program may take to stop before it is killed.
func (s Service) StopTimeout() time.Duration { return s.Drain + serviceTimeout }

// writePID replaces the file at once: agents and people read it at any time, and must not find it empty.
func writePID(name string, pid int) error {
	noSync := func(*os.File) error { return nil } // the id means nothing after a reboot
	return fsutil.WriteFile(name, fmt.Appendln(nil, pid), fsutil.Options{Mode: 0o600, Sync: noSync, Disposable: true})
}
