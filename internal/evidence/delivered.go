package evidence

import "sync/atomic"

// Delivered tells how the live subscriptions of one session are served. Replays are left out. All fields are safe for
// concurrent use.
type Delivered struct {
	Subscriptions atomic.Uint64 // that have begun
	Transcoded    atomic.Int64  // open subscriptions to the media of a transcoder
	Bytes         atomic.Uint64 // of payload that was passed to the transport
	DroppedGroups atomic.Uint64 // skipped or reset because the peer did not keep up
	// Backlog increases when data begins to wait for the transport, and again when none does any more. So the same odd value
	// at two times means that data has waited all the time between them.
	Backlog atomic.Uint64
}
