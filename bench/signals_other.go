//go:build !unix

package bench

import (
	"errors"
	"os"
)

// errNoSignals is why a soak cannot run here: it stops viewers, and asks processes for their results.
var errNoSignals = errors.New("needs signals such as SIGSTOP, which this operating system lacks")

// terminate ends a process at once: it cannot be asked to.
func terminate(p *os.Process) error { return p.Kill() }

func freeze(*os.Process) error { return errNoSignals }
func thaw(*os.Process) error   { return errNoSignals }
