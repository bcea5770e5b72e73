// Package replay names the recordings of a broadcast.
//
// A run is the time for which one publisher has a broadcast: group numbers and timestamps begin anew with each. An archive
// publishes a run under a hidden path of its own, NAME/.rewind/RUN.hang. It cannot use the broadcast's name, because the
// newest publisher of a name ends the subscriptions to the others.
package replay

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"
)

const (
	// Segment separates the name of a broadcast from its runs.
	Segment = ".rewind"
	// suffix tells third-party players which catalog to read.
	suffix = ".hang"

	// MaxRun is the longest id of a run, in bytes.
	MaxRun = 64
)

// NewRun returns the id of a run that starts at now, such as 20261229T021400Z-k3j5x2ab. Ids sort by their start.
func NewRun(now time.Time) string {
	return now.UTC().Format("20060102T150405Z") + "-" + strings.ToLower(rand.Text()[:8])
}

// ValidRun reports whether an id is 1 to MaxRun letters, digits, "_" and "-". Such an id is safe in paths, URLs and file names.
func ValidRun(id string) bool {
	return id != "" && len(id) <= MaxRun && !strings.ContainsFunc(id, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '_' && r != '-'
	})
}

// Prefix is the path below which the runs of a broadcast are announced.
func Prefix(broadcast string) string {
	if broadcast == "" {
		return Segment
	}
	return broadcast + "/" + Segment
}

// Path is where a run of a broadcast is published.
func Path(broadcast, run string) string { return Prefix(broadcast) + "/" + run + suffix }

// RecordingID returns the id of a run at the control API.
func RecordingID(broadcast, run string) string { return "rc_" + digest(broadcast, run) }

// TimelineID returns the id that the control API derives from an archive's own id of a timeline.
func TimelineID(broadcast, name string) string { return "tl_" + digest(broadcast, name) }

func digest(broadcast, id string) string {
	sum := sha256.Sum256([]byte(Path(broadcast, id)))
	return hex.EncodeToString(sum[:12])
}

// Split undoes Path. ok is false for any other path.
func Split(path string) (broadcast, run string, ok bool) {
	folder, last, _ := strings.CutLast(path, "/")
	run, ok = strings.CutSuffix(last, suffix)
	if !ok || !ValidRun(run) {
		return "", "", false
	}
	if broadcast, ok = strings.CutSuffix("/"+folder, "/"+Segment); !ok {
		return "", "", false
	}
	return strings.TrimPrefix(broadcast, "/"), run, true
}

// Within reports whether a path has the segment [Segment].
func Within(path string) bool {
	return strings.Contains(path, Segment) && strings.Contains("/"+path+"/", "/"+Segment+"/")
}

// Broadcast returns the part of a path before the segment [Segment], or all of it.
func Broadcast(path string) string {
	if !Within(path) {
		return path
	}
	return path[:max(strings.Index("/"+path+"/", "/"+Segment+"/")-1, 0)]
}

// Timeline is the name of the track that lists the groups of another one by their time.
func Timeline(track string) string { return track + ".timeline" }
