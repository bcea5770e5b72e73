package interop

import (
	"os/exec"
	"regexp"
	"testing"
)

// clockCell has moq-clock-ietf, which speaks nothing but draft 18, send the time of day through
// the relay, and waits until three seconds of it came out.
func clockCell(t *testing.T, r *relay) {
	name := unique("clock")
	clock := func(role string, more ...string) *process {
		args := append([]string{"--tls-disable-verify", "--namespace", name, r.url("https")}, more...)
		return start(t, role, exec.Command(peer(t, "moq-clock-ietf"), args...))
	}
	clock("publisher", "--publish")
	r.awaitAnnounced(t, name)
	viewer := clock("viewer")
	eventually(t, "three seconds of the clock", func() error {
		if len(timeOfDay.FindAll(viewer.tail(), 3)) < 3 {
			return errNotYet
		}
		return nil
	})
}

var timeOfDay = regexp.MustCompile(`20\d\d-\d\d-\d\d \d\d:\d\d:\d\d`)
