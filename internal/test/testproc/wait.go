package testproc

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
)

// Timeout is how long a test waits for what must happen. It is no assertion on time: only a failing test waits that long.
const Timeout = 2 * time.Minute

// ErrNotYet is what a probe returns when it has nothing more to say.
var ErrNotYet = errors.New("not yet")

// Eventually calls probe until it succeeds, and fails the test with its last error after timeout. It is for the state of
// other programs, which cannot call us.
func Eventually(t *testing.T, what string, probe func() error) {
	t.Helper()
	EventuallyWithin(t, Timeout, what, probe)
}

// EventuallyWithin is eventually for tests that assert how long something takes.
func EventuallyWithin(t *testing.T, limit time.Duration, what string, probe func() error) {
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

// SideBySide runs subtests that mostly wait, several at a time: more than the machine has
// processors, by which go test bounds parallel tests. wait returns when all are over.
func SideBySide(t *testing.T, several int) (run func(name string, cell func(*testing.T)), wait func()) {
	var g errgroup.Group
	g.SetLimit(several)
	run = func(name string, cell func(*testing.T)) {
		g.Go(func() error { t.Run(name, cell); return nil })
	}
	return run, func() { _ = g.Wait() } // subtests report their own failures
}
