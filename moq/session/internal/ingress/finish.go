package ingress

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// handOver is how long the end of a track waits for its publisher to leave.
const handOver = 2 * time.Second

// Finish ends a track that the peer has ended. If a standby is ready, the publisher is probably
// stopping: when it has left, the standby takes over, and readers subscribe again instead of taking
// the end of the track for the end of the broadcast.
func Finish(w *moq.TrackWriter) {
	if w.HasStandby() {
		awaitOver(w)
	}
	w.Finish()
}

// awaitOver waits until the feed is no longer needed, or for handOver.
func awaitOver(w *moq.TrackWriter) {
	timer := time.NewTimer(handOver)
	defer timer.Stop()
	for want, changed := w.Demand(); !want.Over; want, changed = w.Demand() {
		select {
		case <-changed:
		case <-timer.C:
			return
		}
	}
}
