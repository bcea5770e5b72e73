//go:build !linux

package sandbox

import (
	"context"
	"errors"
	"os/exec"
)

var errNotLinux = errors.New("only available on Linux")

// Command returns a command that runs a program with the environment env. It fails if the policy has any mechanism.
func (p Policy) Command(ctx context.Context, env []string, program string, args ...string) (*exec.Cmd, error) {
	if len(p.Mechanisms) > 0 {
		return nil, errNotLinux
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = env
	return cmd, nil
}

// Probe returns why a mechanism is not available.
func Probe(context.Context, Mechanism) error { return errNotLinux }
