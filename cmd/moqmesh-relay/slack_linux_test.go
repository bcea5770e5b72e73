package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestTimerSlack: the relay relaxes its timers, unless somebody has chosen otherwise.
func TestTimerSlack(t *testing.T) {
	for inherited, want := range map[int]int{50_000: 500_000, 70_000: 70_000} {
		t.Run(fmt.Sprint(inherited), func(t *testing.T) {
			runtime.LockOSThread() // never unlocked: the thread ends with the test
			if err := unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(inherited), 0, 0, 0); err != nil {
				t.Fatal(err)
			}
			c := spawn(t, t.TempDir(), "--listen", "127.0.0.1:0", "--listen-tls-generate", "localhost", "--auth-public", "**")
			c.addr(t, "quic")
			b, err := os.ReadFile(fmt.Sprintf("/proc/%d/timerslack_ns", c.cmd.Process.Pid))
			if errors.Is(err, fs.ErrPermission) {
				testtool.Missing(t, "the right to see the timer slack of another process", "run the test as root")
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.TrimSpace(string(b)); got != fmt.Sprint(want) {
				t.Errorf("the relay's timer slack is %s ns, want %d", got, want)
			}
		})
	}
}
