//go:build e2e

package e2e

import (
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
)

// TestFleet starts everything in configs/fleet, loses the home region's
// origin, whose edge goes on over its spare link, and moves home.
func TestFleet(t *testing.T) {
	t.Parallel()
	f := testfleet.NewSite(t)
	f.Start(t)
	stream := f.OpenStream(t)
	f.PublishAt(t, stream, "origin.east.example.com")
	f.WatchAt(t, stream, "east-edge1", "west-edge1")
	f.AwaitPublisher(t, "east-origin")

	f.Relays["origin.east.example.com"].Signal(syscall.SIGKILL)
	f.AwaitState(t, "degraded")
	f.AwaitAlert(t, "publisher.gone")
	f.PublishAt(t, stream, "origin.west.example.com")
	f.WatchAt(t, stream, "east-edge1", "west-edge1")

	f.Rewrite(t, testfleet.Hosts[0], "fleet.json", `"home": "east"`, `"home": "west"`)
	f.StartRelay(t, "origin.east.example.com")
	f.AwaitState(t, "up")
	f.WatchAt(t, stream, "east-edge1", "west-edge1")
}
