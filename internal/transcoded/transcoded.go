// Package transcoded names the renditions that a transcoder makes of a broadcast.
//
// They are published under a hidden path below their source, NAME/.transcode.hang, with a catalog of their own. Readers add them
// to the source's renditions while that path is announced, so the source does not depend on a transcoder.
package transcoded

import "strings"

// Segment is the last segment of the path.
const Segment = ".transcode.hang"

// Path is where the renditions of a broadcast are published.
func Path(source string) string {
	if source == "" {
		return Segment
	}
	return source + "/" + Segment
}

// Source undoes Path. Any other path is returned as it is, with ok false.
func Source(path string) (source string, ok bool) {
	if path == Segment {
		return "", true
	}
	return strings.CutSuffix(path, "/"+Segment)
}

// Within reports whether a path has the segment [Segment].
func Within(path string) bool {
	return strings.Contains(path, Segment) && strings.Contains("/"+path+"/", "/"+Segment+"/")
}

// Origin is the field "transcoded" of a rendition in a transcoder's catalog.
type Origin struct {
	// Name is that of the step of the ladder, such as "360p" or "aac". Unlike the track's name, it is the same at every worker.
	Name string `json:"name"`
	// From is the source's track, whose group numbers and timestamps the rendition has.
	From string `json:"from"`
	// Run is the field "run" of the source's catalog; "" = it has none.
	Run string `json:"run,omitempty"`
}
