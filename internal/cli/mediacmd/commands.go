// Package mediacmd has the commands that talk to a relay: publish, subscribe, announced, routes and fetch.
package mediacmd

import (
	"github.com/moqmesh/moqmesh/internal/cli"
)

// The commands.
var (
	Publish   = cli.NewCommand("publish", "publish video, lines, a file or generated frames", newPublish)
	Subscribe = cli.NewCommand("subscribe", "print the frames of a track, or record video", newSubscribe)
	Announced = cli.NewCommand("announced", "list the broadcasts of a relay", newAnnounced)
	Routes    = cli.NewCommand("routes", "show where a relay pulls broadcasts from, and why", newRoutes)
	Fetch     = cli.NewCommand("fetch", "print one group of a track", newFetch)
)
