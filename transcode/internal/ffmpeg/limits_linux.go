package ffmpeg

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// startLimited starts a process that cannot write to files or use more than some memory. The limits are set before it has any
// input. Its own process group keeps a terminal's Ctrl-C away, and includes ffmpeg if the program is a script around that.
func startLimited(cmd *exec.Cmd, memory int64) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Start(); err != nil {
		return err
	}
	pid := cmd.Process.Pid
	err := errors.Join(lower(pid, unix.RLIMIT_FSIZE, 0), lower(pid, unix.RLIMIT_CORE, 0))
	if memory > 0 { // unlike RLIMIT_AS, this leaves out libraries and address space that is only reserved
		err = errors.Join(err, lower(pid, unix.RLIMIT_DATA, uint64(memory)))
	}
	if err != nil {
		_, _ = cmd.Cancel(), cmd.Wait()
		return fmt.Errorf("limit ffmpeg: %w", err)
	}
	return nil
}

// lower sets a limit of a process, unless it has inherited a lower one.
func lower(pid, resource int, to uint64) error {
	var inherited unix.Rlimit
	if err := unix.Getrlimit(resource, &inherited); err != nil {
		return err
	}
	to = min(to, inherited.Cur)
	return unix.Prlimit(pid, resource, &unix.Rlimit{Cur: to, Max: to}, nil)
}
