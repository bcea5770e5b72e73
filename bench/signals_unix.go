//go:build unix

package bench

import (
	"os"
	"syscall"
)

// errNoSignals is why a soak cannot run here; nil = it can.
var errNoSignals error

// terminate asks a process to end.
func terminate(p *os.Process) error { return p.Signal(syscall.SIGTERM) }

// freeze stops a process in its tracks, as if its machine were gone.
func freeze(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

// thaw lets it go on.
func thaw(p *os.Process) error { return p.Signal(syscall.SIGCONT) }
