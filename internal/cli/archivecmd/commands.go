// Package archivecmd has the commands that talk to an archive: recordings and clip.
package archivecmd

import (
	"github.com/moqmesh/moqmesh/internal/cli"
)

// The commands.
var (
	Recordings = cli.NewCommand("recordings", "list, open or delete the recordings of one archive", newRecordings)
	Clip       = cli.NewCommand("clip", "save a span of a recording as an MP4 file", newClip)
)
