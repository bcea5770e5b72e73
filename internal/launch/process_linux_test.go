package launch

import (
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// startUp starts cmd and waits for its first byte of output.
func startUp(t *testing.T, cmd *exec.Cmd) (*Process, io.Reader) {
	t.Helper()
	p, out, err := StartPiped("child", cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Kill(); _ = out.Close() })
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return p, out
}

// The grandchild holds the log open, so Stop returns only if the whole group is killed.
func TestStopKillsAfterGrace(t *testing.T) {
	p, _ := startUp(t, exec.Command("sh", "-c", "trap '' TERM; sleep 3600 & echo; wait"))
	p.Stop(syscall.SIGTERM, time.Millisecond)
	if err := p.Wait(); err == nil || err.Error() != "child: signal: killed" {
		t.Errorf("Wait = %v, want that it was killed", err)
	}
}

func TestChildDiesWithParent(t *testing.T) {
	if os.Getenv("LAUNCH_TEST_PARENT") != "" {
		// Linux can send the signal once for each thread of the parent.
		cmd := exec.Command("sh", "-c", `trap 'trap "" TERM; echo bye; exit' TERM; echo; for i in $(seq 1200); do sleep 0.05; done`)
		cmd.Stdout = os.Stdout
		child, err := Start("child", cmd)
		if err == nil {
			err = child.Wait()
		}
		t.Fatalf("the parent was not killed: %v", err)
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestChildDiesWithParent$")
	cmd.Env = append(os.Environ(), "LAUNCH_TEST_PARENT=1")
	parent, out := startUp(t, cmd)
	parent.Kill()
	if rest, err := io.ReadAll(out); err != nil || string(rest) != "bye\n" {
		t.Errorf("the child wrote %q, %v; want bye", rest, err)
	}
}
