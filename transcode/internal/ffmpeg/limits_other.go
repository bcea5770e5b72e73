//go:build !linux

package ffmpeg

import "os/exec"

// startLimited starts a process. Only Linux lets one process set the limits of another.
func startLimited(cmd *exec.Cmd, _ int64) error { return cmd.Start() }
