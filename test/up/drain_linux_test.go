//go:build e2e

package up

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The API keeps hearing of a joined relay that drains for a reload. In the long form that takes longer than the API waits for a restart.
func TestLongDrainIsNoOutage(t *testing.T) {
	t.Parallel()
	server, member := newUpMachine(t), newUpMachine(t)
	server.start(t, append([]string{"up"}, server.ports...)...)
	invitation := testproc.Run(t, "invite", server.command(t, "fleet", "invite", "--region", "west"))
	must(t, os.Mkdir(member.dir, 0o700))
	const settings = "[relay]\ndrain_timeout = '10m'\n"
	member.writeSettings(t, settings)
	member.start(t, append(strings.Fields(string(invitation))[1:], member.ports[0])...)
	var seen fleet.Overview
	await := func(what string, holds func(fleet.NodeFull) bool) {
		t.Helper()
		testproc.Eventually(t, what, func() (err error) {
			seen, _, err = server.api(server.OperatorKey).Fleet(t.Context())
			for _, region := range seen.Regions {
				if n := region.Nodes[0]; n.ID == member.Node && holds(n) {
					return nil
				}
			}
			return errors.Join(err, fmt.Errorf("the regions are %+v", seen.Regions))
		})
	}
	isUp := func(n fleet.NodeFull) bool { return n.Status == fleet.Up }
	await("the relay is up", isUp)
	server.stream(t)
	frames, watch := new(arrivals), server.watchAt(t, member.Relay)
	watch.Stdout = frames
	viewer := testproc.Start(t, "viewer", watch) // it knows no other relay, so it stays
	testproc.Eventually(t, "the viewer gets frames", func() error {
		if frames.counted() == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})

	member.writeSettings(t, settings+"cluster.max_hops = 9\n")
	relay := member.pids()["relay"]
	member.Signal(syscall.SIGHUP)
	const draining = "it is shutting down"
	var drain time.Duration
	if testtool.Long {
		drain = fleet.StartGrace + 5*time.Second
	}
	await("the relay drains", func(n fleet.NodeFull) bool {
		return strings.Contains(n.Reason, draining) && n.Since >= int(drain.Seconds())
	})
	viewer.Signal(os.Interrupt)
	await("the relay is back", isUp)
	if member.pids()["relay"] == relay {
		t.Error("the relay has not been replaced")
	}
	for _, a := range seen.Alerts { // on a busy machine a relay can be saturated
		if a.Node == member.Node && (a.Type == fleet.RelayDown || strings.Contains(a.Reason, draining)) {
			t.Errorf("alert: %+v", a)
		}
	}
}
