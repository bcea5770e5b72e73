package launch

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"time"
)

// Pinned is like [exec.CommandContext] for a program that runs on some CPUs, listed as for taskset; "" = on those of
// this process.
func Pinned(ctx context.Context, cpus, program string, args ...string) *exec.Cmd {
	if cpus != "" {
		program, args = "taskset", append([]string{"-c", cpus, program}, args...)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.WaitDelay = 3 * time.Second
	return cmd
}

// PinSelf moves this process to some CPUs; "" = it stays where it is.
func PinSelf(ctx context.Context, cpus string) error {
	if cpus == "" {
		return nil
	}
	out, err := exec.CommandContext(ctx, "taskset", "-a", "-p", "-c", cpus, strconv.Itoa(os.Getpid())).CombinedOutput()
	if err != nil {
		return fmt.Errorf("taskset: %w: %s", err, out)
	}
	runtime.SetDefaultGOMAXPROCS()
	return nil
}
