// Package thumbnail describes what a transcoder publishes as the thumbnail of a broadcast.
//
// The broadcast NAME/.thumbnail.hang has one track, and a subscription to it starts the work. Each group is one answer: a
// [Header] in JSON, and unless that has a refusal, a second frame with a JPEG.
package thumbnail

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// Track is the name of the track.
	Track = "thumbnail"
	// File follows the name of a broadcast in the URL of its thumbnail at an HLS server.
	File = "thumbnail.jpg"
	// Timeout is the longest that a worker takes to answer.
	Timeout = 20 * time.Second
)

// Path is where the thumbnail of a broadcast is published.
func Path(source string) string { return sidepath.Thumbnail.Path(source) }

// Fits reports whether the protocols can carry that path, which is longer than the source's.
func Fits(source string) bool { return wire.PathFits(Path(source)) }

// Header is the first frame of a group.
type Header struct {
	// Run is the field "run" of the source's catalog; "" = it has none. Readers ignore the JPEG of another run.
	Run string `json:"run,omitempty"`
	// Refusal says why no JPEG follows; "" = one does.
	Refusal Refusal `json:"refusal,omitempty"`
}

// Refusal is a reason why a broadcast has no thumbnail. It is an error.
type Refusal string

// The refusals.
const (
	NoVideo     Refusal = "no_video"     // the catalog lists no video
	Unsupported Refusal = "unsupported"  // no video has a codec and a size that the worker decodes
	NoKeyFrame  Refusal = "no_key_frame" // the catalog or a key frame has not arrived in time
	Undecodable Refusal = "undecodable"  // ffmpeg has failed
	Busy        Refusal = "busy"         // the worker is at its limit, and the account has its share
)

// Refusals lists all refusals.
var Refusals = []Refusal{NoVideo, Unsupported, NoKeyFrame, Undecodable, Busy}

func (r Refusal) Error() string { return string(r) }
