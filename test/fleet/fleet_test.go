//go:build e2e

package fleet

import (
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestFleet starts everything in configs/fleet, loses the home region's
// origin, whose edge goes on over its spare link, and moves home.
func TestFleet(t *testing.T) {
	t.Parallel()
	f := testfleet.NewFromExamples(t, testtool.Root())
	f.StartAll(t)
	stream := f.OpenStream(t)
	f.PublishAt(t, stream, f.Origin)
	f.WatchAt(t, stream, "east-edge1", "west-edge1")
	f.AwaitPublisher(t, "east-origin")

	f.Origin.Signal(syscall.SIGKILL)
	f.AwaitState(t, "degraded")
	f.AwaitAlert(t, "publisher.gone")
	f.PublishAt(t, stream, f.Relay("west-origin"))
	f.WatchAt(t, stream, "east-edge1", "west-edge1")

	f.SetFleetFile(t, testfleet.Settings{"home": "west"})
	f.Start(t, f.Origin.Part)
	f.AwaitState(t, "up")
	f.WatchAt(t, stream, "east-edge1", "west-edge1")
}
