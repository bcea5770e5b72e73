package proc

import (
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Slack is how much later than asked the kernel may wake a thread, in nanoseconds.
const (
	defaultSlack = 50_000 // Linux's own
	timerSlack   = 500_000
)

// RelaxTimers starts the program anew, in its place, with timers that may be half a
// millisecond late. While a relay works Go's monitor thread wakes every 20 µs and slack,
// and each time something else loses its processor: about once for each frame that goes
// out, for up to a quarter of the CPU. That thread runs before any code of ours does, and takes
// its slack from whoever starts the program. An operator who has chosen one has the word.
func RelaxTimers() {
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || slack != defaultSlack {
		return
	}
	program, err := os.Executable()
	if err != nil {
		return
	}
	runtime.LockOSThread() // the slack is the thread's
	defer runtime.UnlockOSThread()
	if unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0) != nil {
		return
	}
	syscall.Exec(program, os.Args, os.Environ()) // returns only where that is not allowed
	unix.Prctl(unix.PR_SET_TIMERSLACK, defaultSlack, 0, 0, 0)
}
