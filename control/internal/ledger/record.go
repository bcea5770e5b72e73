package ledger

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const (
	// maxBytes is more than any session carries.
	maxBytes = 1 << 50
	// maxAhead is how far a relay's clock may be ahead. A later reading is taken as made now, so that quotas see it.
	maxAhead = 5 * time.Minute
)

// SessionOf returns the readings of a relay's record, within bounds. The caller sets Key, and Record if it has ended.
func SessionOf(r sessionlog.Record, now time.Time) Session {
	s := Session{ID: r.ID, Metered: r.Metered != nil}
	add := func(v sessionlog.Reading) {
		if s.Metered && v.At.After(now.Add(maxAhead)) {
			v.At = now
		}
		s.Readings = append(s.Readings, Reading{
			At: v.At.UnixMilli(), Millis: int64(max(0, min(v.DurationSeconds, math.MaxInt32)) * 1000),
			Sent: int64(min(v.SentBytes, maxBytes)), Received: int64(min(v.ReceivedBytes, maxBytes)),
		})
	}
	if s.Metered {
		for _, h := range r.Metered.Hours[max(0, len(r.Metered.Hours)-sessionlog.MaxHours):] {
			add(h)
		}
	}
	add(r.Reading())
	if s.Started = r.Started.UnixMilli(); r.Started.IsZero() {
		s.Started = s.Last().At - s.Last().Millis
	}
	return s
}
