package service

import (
	"context"
	"errors"
	"fmt"
)

// errRestart is the cause with which [RestartSignal] ends the context of a program.
var errRestart = fmt.Errorf("restarting: %w", context.Canceled)

// Restarting reports whether the context of [Instance.Run] has ended because the program is about to be started again. It should
// then leave quickly, and tell nobody that its work is over.
func Restarting(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errRestart) }
