//go:build !unix

package launch

import (
	"errors"
	"os"
)

// Freeze and Thaw do not exist on this system.
var Freeze, Thaw os.Signal

// ErrNoSignals says why processes cannot be suspended or asked to exit on this system.
var ErrNoSignals = errors.New("needs signals such as SIGSTOP, which this operating system lacks")

func killGroup(int) {}
