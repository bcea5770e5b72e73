package launch

import (
	"os/exec"
	"syscall"
)

// bindToParent leaves it to this process to stop the child: its own process group keeps a terminal's Ctrl-C away, and
// it gets SIGTERM if this process dies first.
func bindToParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.SysProcAttr.Setpgid, cmd.SysProcAttr.Pdeathsig = true, syscall.SIGTERM
}
