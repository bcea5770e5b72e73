// Package transcoded names the renditions that a transcoder makes of a broadcast.
//
// They are published beside their source, at NAME/.transcode.hang, with a catalog of their own.
package transcoded

import "github.com/moqmesh/moqmesh/internal/sidepath"

// Path is where the renditions of a broadcast are published.
func Path(source string) string { return sidepath.Renditions.Path(source) }

// Origin is the field "transcoded" of a rendition in a transcoder's catalog.
type Origin struct {
	// Name is that of the step of the ladder, such as "360p" or "aac". Unlike the track's name, it is the same at every worker.
	Name string `json:"name"`
	// From is the source's track, whose group numbers and timestamps the rendition has.
	From string `json:"from"`
	// Run is the field "run" of the source's catalog; "" = it has none.
	Run string `json:"run,omitempty"`
	// Fallback is set for video that only helps a player which cannot decode the source's track: it need not save any bandwidth.
	Fallback bool `json:"fallback,omitempty"`
}
