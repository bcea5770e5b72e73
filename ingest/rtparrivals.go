package ingest

import (
	"time"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
)

// arrivals follows the numbers of an RTP stream's packets in the order in which they arrive.
type arrivals struct {
	begun   bool
	highest uint16
}

// count tells a link of a packet, and returns how many it has skipped. One that repairs a loss is not counted: its loss was.
func (a *arrivals) count(link *gauge.Datagrams, now time.Time, number uint16) (skipped int64) {
	if a.begun {
		skipped = int64(int16(number-a.highest)) - 1
	}
	if skipped < 0 && skipped >= -window {
		return 0
	}
	skipped = max(skipped, 0) // far behind, the stream goes on elsewhere
	a.begun, a.highest = true, number
	link.Deliver(now, skipped > 0)
	link.Count(now, 1, skipped)
	return skipped
}
