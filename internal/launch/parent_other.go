//go:build !linux

package launch

import "os/exec"

// bindToParent leaves the child in this process group, so that at least Ctrl-C ends both.
func bindToParent(*exec.Cmd) {}
