package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// Command returns a command that runs a program under the policy, with the environment env and no other.
func (p Policy) Command(ctx context.Context, env []string, program string, args ...string) (*exec.Cmd, error) {
	path, err := exec.LookPath(program)
	if err != nil {
		return nil, err
	}
	l := launch{Policy: p, Path: path, Forks: isScript(path)}
	if p.Has(Landlock) { // resolved for each process, since an upgrade can move the libraries
		l.Files = findFiles(ctx, env, append([]string{path}, p.Allow...))
	}
	return l.command(ctx, env, append([]string{program}, args...))
}

// Probe returns why a mechanism is not available, or nil. Besides the kernel, a container or a systemd unit can deny it.
func Probe(ctx context.Context, m Mechanism) error {
	cmd, err := launch{Policy: Policy{Mechanisms: []Mechanism{m}}}.command(ctx, nil, nil)
	if err != nil {
		return err
	}
	output, err := cmd.CombinedOutput()
	if err != nil && len(output) > 0 {
		return errors.New(strings.TrimPrefix(strings.TrimSpace(string(output)), launcherName+": "))
	}
	return err
}

// command returns the command of a launcher. Its own process group keeps a terminal's Ctrl-C away, and lets us kill the
// children of a wrapper script too.
func (l launch) command(ctx context.Context, env, argv []string) (*exec.Cmd, error) {
	encoded, err := json.Marshal(l)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, ownExecutable(), append([]string{string(encoded)}, argv...)...)
	cmd.Args[0] = launcherName
	cmd.Env = append([]string{}, env...) // with nil, it would inherit ours
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd, nil
}

// ownExecutable prefers the link in /proc, which still leads to the running version after an upgrade has replaced the file.
func ownExecutable() string {
	const link = "/proc/self/exe"
	if _, err := os.Stat(link); err != nil {
		return os.Args[0]
	}
	return link
}
