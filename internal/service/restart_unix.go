//go:build unix

package service

import (
	"os"
	"syscall"
)

// RestartSignal stops a [Supervised] program that is about to be started again; nil = this system has none.
var RestartSignal os.Signal = syscall.SIGUSR1
