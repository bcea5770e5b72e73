//go:build e2e

package stress

import (
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestKilledClients: publishers and viewers on every transport that are killed in the
// middle of a group leave nothing at work in the relay, which ends when it is asked to.
func TestKilledClients(t *testing.T) {
	t.Parallel()
	rounds := 2
	if testtool.Long {
		rounds = 100
	}
	k, secure := testrelay.Kinds["ours"], testproc.FreeAddr(t)
	plain := k.Config
	k.Config = func(c testrelay.Config) string {
		return strings.Replace(plain(c), "tcp.bind", fmt.Sprintf("tcp.tls = %q\ntcp.bind", secure), 1)
	}
	r := testrelay.StartKind(t, k, testrelay.Config{})
	urls := []string{"tls://" + secure + "/"}
	for _, scheme := range []string{"moqt", "https", "ws", "tcp", "unix"} {
		urls = append(urls, r.URL(scheme))
	}
	began := time.Now()
	for n := range rounds {
		var clients []*testproc.Process
		var watching sync.WaitGroup
		for i, url := range urls {
			for j := range 4 {
				name := fmt.Sprintf("killed/%d/%d/%d", n, i, j)
				// Groups that nobody lives to see the end of.
				clients = append(clients, testproc.Start(t, "publisher", killable(t, r, "publish", url, name,
					"--synthetic", "--rate", "10", "--frame-size", "20000", "--group-size", "1500")))
				viewer := killable(t, r, "subscribe", url, name, "--raw")
				watching.Add(1)
				viewer.Stdout = &testproc.FirstWrite{Do: watching.Done}
				clients = append(clients, testproc.Start(t, "viewer", viewer))
			}
		}
		all := make(chan struct{})
		go func() { watching.Wait(); close(all) }()
		select {
		case <-all:
		case <-time.After(testproc.Timeout):
			for _, c := range clients {
				if !c.Running() {
					t.Errorf("%v has exited: %v", c.Cmd, c.Err)
				}
			}
			t.Fatalf("round %d: some viewers get nothing", n)
		}
		for _, c := range clients {
			c.Signal(syscall.SIGKILL)
		}
		for _, c := range clients {
			<-c.Exited
		}
	}
	if testtool.Long {
		idles(t, r.Process.Cmd.Process.Pid, time.Since(began))
	}
	r.Process.Signal(syscall.SIGTERM)
	r.Process.Succeed(t)
}

// killable is a command of ours for a broadcast.
func killable(t *testing.T, r *testrelay.Relay, command, url, name string, args ...string) *exec.Cmd {
	t.Helper()
	all := append([]string{command, url, "--tls-fingerprint", r.Fingerprint, "--name", name}, args...)
	return exec.Command(testproc.Program(t, "moqmesh"), all...)
}

// idles waits until a process takes less than a tenth of the CPU that it took while it was busy, for some seconds.
func idles(t *testing.T, pid int, busyFor time.Duration) {
	t.Helper()
	const span = 5 * time.Second
	used := func() time.Duration {
		p, err := proc.ReadProcess(pid)
		if err != nil {
			t.Fatal(err)
		}
		return p.CPU
	}
	busyShare := used().Seconds() / busyFor.Seconds()
	var last time.Duration
	for range 12 { // sessions over UDP end when they have been silent for 10 s
		before := used()
		time.Sleep(span)
		if last = used() - before; last.Seconds()/span.Seconds() < busyShare/10 {
			return
		}
	}
	t.Errorf("the relay still uses %v of CPU in %v a minute after its last client was killed", last, span)
}
