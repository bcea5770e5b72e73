package interop

import (
	"bytes"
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
)

// process is a child program that never outlives the test that started it. What it writes
// to stderr goes to a file of the test's, which is shown when the test fails.
type process struct {
	name    string
	cmd     *exec.Cmd
	logPath string
	exited  chan struct{} // closed once the program is gone
	err     error         // how it ended; valid after exited
}

// start runs cmd in a process group of its own and ends the group with the test.
func start(t *testing.T, name string, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{name: name, cmd: cmd, exited: make(chan struct{})}
	p.logPath = filepath.Join(t.TempDir(), name+".log")
	log, err := os.Create(p.logPath)
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = log
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		log.Close()
		t.Fatalf("start %s: %v", name, err)
	}
	go func() {
		p.err = cmd.Wait()
		log.Close()
		close(p.exited)
	}()
	t.Cleanup(func() {
		p.stop()
		if log := p.tail(); t.Failed() && len(log) > 0 {
			t.Logf("%s: %v; end of its log:\n%s", name, p.err, log)
		}
	})
	return p
}

// stop asks the program to end, and ends its whole group if it has not done so in time.
func (p *process) stop() {
	p.signal(syscall.SIGTERM)
	select {
	case <-p.exited:
	case <-time.After(2 * time.Second):
	}
	syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // also what it left behind
	<-p.exited
}

func (p *process) running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

func (p *process) signal(s syscall.Signal) {
	if p.running() {
		syscall.Kill(p.cmd.Process.Pid, s)
	}
}

// wait returns how the program ended, or an error when it has not ended within limit.
func (p *process) wait(limit time.Duration) error {
	select {
	case <-p.exited:
		if p.err != nil {
			return fmt.Errorf("%s: %w", p.name, p.err)
		}
		return nil
	case <-time.After(limit):
		return fmt.Errorf("%s: still running after %v", p.name, limit)
	}
}

// succeed fails the test unless the program ends by itself, with success, within timeout.
func (p *process) succeed(t *testing.T) {
	t.Helper()
	if err := p.wait(timeout); err != nil {
		t.Fatal(err)
	}
}

// tail is the last part of the program's log.
func (p *process) tail() []byte {
	const most = 6 << 10
	f, err := os.Open(p.logPath)
	if err != nil {
		return nil // the test's folder is already gone
	}
	defer f.Close()
	if size, err := f.Seek(0, io.SeekEnd); err == nil {
		f.Seek(max(0, size-most), io.SeekStart)
	}
	b, _ := io.ReadAll(f)
	return bytes.TrimSpace(colour.ReplaceAll(b, nil))
}

var colour = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// run runs a program to its end and returns what it wrote to stdout.
func run(t *testing.T, name string, cmd *exec.Cmd) []byte {
	t.Helper()
	var out bytes.Buffer
	cmd.Stdout = &out
	start(t, name, cmd).succeed(t)
	return out.Bytes()
}

// timeout is how long a test waits for what must happen. It is no assertion on time: only a failing test waits that long.
const timeout = 2 * time.Minute

// errNotYet is what a probe returns when it has nothing more to say.
var errNotYet = errors.New("not yet")

// eventually calls probe until it succeeds, and fails the test with its last error after timeout. It is for the state of
// other programs, which cannot call us.
func eventually(t *testing.T, what string, probe func() error) {
	t.Helper()
	eventuallyWithin(t, timeout, what, probe)
}

// eventuallyWithin is eventually for tests that assert how long something takes.
func eventuallyWithin(t *testing.T, limit time.Duration, what string, probe func() error) {
	t.Helper()
	deadline := time.Now().Add(limit)
	for pause := 20 * time.Millisecond; ; pause = min(pause*3/2, 250*time.Millisecond) { // some probes start a program
		err := probe()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v: %v", what, limit, err)
		}
		time.Sleep(pause)
	}
}

// firstWrite drops what is written, and does something once it begins.
type firstWrite struct {
	once sync.Once
	do   func()
}

func (w *firstWrite) Write(b []byte) (int, error) {
	w.once.Do(w.do)
	return len(b), nil
}
