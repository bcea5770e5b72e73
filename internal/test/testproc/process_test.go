package testproc

import (
	"io"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestStopSparesAReusedID(t *testing.T) {
	old := Start(t, "old", exec.Command("true"))
	old.Succeed(t)
	other := Start(t, "other", exec.Command("sleep", "600"))
	old.Cmd.Process.Pid = other.PID() // as if the IDs had wrapped around
	old.Stop()
	other.Signal(syscall.SIGTERM)
	<-other.Exited
	if got := other.Cmd.ProcessState.String(); got != "signal: terminated" {
		t.Errorf("the other process ended with %q, want our SIGTERM", got)
	}
}

func TestStopKillsOrphans(t *testing.T) {
	out, in := Pipe(t)
	cmd := exec.Command("sh", "-c", "sleep 600 &")
	cmd.Stdout = in
	p := Start(t, "parent", cmd)
	_ = in.Close()
	p.Succeed(t)
	p.Stop()
	_ = out.SetReadDeadline(time.Now().Add(Timeout))
	if _, err := io.ReadAll(out); err != nil {
		t.Errorf("the orphan still holds its pipe open: %v", err)
	}
}
