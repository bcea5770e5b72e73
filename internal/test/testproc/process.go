package testproc

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// Process is a child program that never outlives the test that started it. What it writes
// to stderr goes to a file of the test's, which is shown when the test fails.
type Process struct {
	*launch.Process
	LogPath string
}

// Start runs cmd in a process group of its own and ends the group with the test.
func Start(t *testing.T, name string, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{LogPath: filepath.Join(t.TempDir(), name+".log")}
	log, err := os.Create(p.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr, cmd.SysProcAttr = log, &syscall.SysProcAttr{Setpgid: true}
	p.Process, err = launch.Start(name, cmd)
	_ = log.Close() // the child has its own copy
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Stop()
		if log := p.Tail(); t.Failed() && len(log) > 0 {
			t.Logf("%s: %v; end of its log:\n%s", name, p.Err, log)
		}
	})
	return p
}

// Stop asks the program to end, and ends its whole group if it has not done so in time.
func (p *Process) Stop() {
	p.Process.Stop(syscall.SIGTERM, 2*time.Second)
	// The program may have exited long ago. Its ID is reused only once its group is empty (POSIX, "Process ID Reuse"),
	// so a process with that ID belongs to somebody else.
	if errors.Is(syscall.Kill(p.PID(), 0), syscall.ESRCH) {
		_ = syscall.Kill(-p.PID(), syscall.SIGKILL) // what it left behind, if anything
	}
}

// Wait returns how the program ended, or an error when it has not ended within limit.
func (p *Process) Wait(limit time.Duration) error {
	select {
	case <-p.Exited:
		return p.Process.Wait()
	case <-time.After(limit):
		return fmt.Errorf("%s: still running after %v", p.Name, limit)
	}
}

// Succeed fails the test unless the program ends by itself, with success, within timeout.
func (p *Process) Succeed(t *testing.T) {
	t.Helper()
	if err := p.Wait(Timeout); err != nil {
		t.Fatal(err)
	}
}

// Tail is the last part of the program's log.
func (p *Process) Tail() []byte {
	const most = 6 << 10
	f, err := os.Open(p.LogPath)
	if err != nil {
		return nil // the test's folder is already gone
	}
	defer f.Close()
	if size, err := f.Seek(0, io.SeekEnd); err == nil {
		_, _ = f.Seek(max(0, size-most), io.SeekStart) // it has just worked
	}
	b, _ := io.ReadAll(f)
	return bytes.TrimSpace(colour.ReplaceAll(b, nil))
}

var colour = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// Run runs a program to its end and returns what it wrote to stdout.
func Run(t *testing.T, name string, cmd *exec.Cmd) []byte {
	t.Helper()
	var out bytes.Buffer
	cmd.Stdout = &out
	Start(t, name, cmd).Succeed(t)
	return out.Bytes()
}

// FirstWrite drops what is written, and does something once it begins.
type FirstWrite struct {
	once sync.Once
	Do   func()
}

func (w *FirstWrite) Write(b []byte) (int, error) {
	w.once.Do(w.Do)
	return len(b), nil
}

// Stays reports how the program ended, if it does so within a time.
func (p *Process) Stays(limit time.Duration) error {
	if err := p.Wait(limit); !p.Running() {
		return cmp.Or(err, ErrNotYet)
	}
	return nil
}

// ExitCode is the status that a program ended with; -1 = none.
func ExitCode(err error) int {
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		return ended.ExitCode()
	}
	return -1
}

// AwaitLog waits until the program has logged the text.
func (p *Process) AwaitLog(t *testing.T, text string) {
	t.Helper()
	Eventually(t, p.Name+" logs "+text, func() error {
		if bytes.Contains(p.Tail(), []byte(text)) {
			return nil
		}
		return ErrNotYet
	})
}

// ToFile starts a command whose output goes to a new file.
func ToFile(t *testing.T, name string, cmd *exec.Cmd) (p *Process, path string) {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd.Stdout = file
	return Start(t, name, cmd), file.Name()
}

// Pipe returns a pipe whose writing end stays open until the caller closes it or the test ends. The garbage collector closes
// a file that nobody refers to, which would end the reader's input at a random time.
func Pipe(t *testing.T) (out, in *os.File) {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close() }) // the caller may have closed it
	return out, in
}

// Terminate stops a program as systemd does, and wants it to end well.
func Terminate(t *testing.T, p *Process) {
	t.Helper()
	p.Signal(syscall.SIGTERM)
	p.Succeed(t)
}
