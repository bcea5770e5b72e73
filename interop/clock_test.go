//go:build interop

package interop

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// clockCell has moq-clock-ietf, which speaks nothing but draft 18, send the time of day through
// the relay, and waits until three seconds of it came out.
func clockCell(t *testing.T, r *testrelay.Relay) {
	name := testproc.Unique("clock")
	clock := func(role string, more ...string) *testproc.Process {
		args := append([]string{"--tls-disable-verify", "--namespace", name, r.URL("https")}, more...)
		return testproc.Start(t, role, exec.Command(testproc.Peer(t, "moq-clock-ietf"), args...))
	}
	clock("publisher", "--publish")
	r.AwaitAnnounced(t, name)
	viewer := clock("viewer")
	testproc.Eventually(t, "three seconds of the clock", func() error {
		if len(timeOfDay.FindAll(viewer.Tail(), 3)) < 3 {
			return testproc.ErrNotYet
		}
		return nil
	})
}

var timeOfDay = regexp.MustCompile(`20\d\d-\d\d-\d\d \d\d:\d\d:\d\d`)
