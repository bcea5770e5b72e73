//go:build unix

package launch

import (
	"os"
	"syscall"
)

// Freeze suspends a process, as if its machine were gone, and Thaw resumes it.
var Freeze, Thaw os.Signal = syscall.SIGSTOP, syscall.SIGCONT

// ErrNoSignals says why processes cannot be suspended or asked to exit on this system; nil = they can.
var ErrNoSignals error

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) } // there may be no such group
