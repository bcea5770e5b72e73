package ledger

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const (
	// maxBytes and maxMillis are more than any session has.
	maxBytes  = 1 << 50
	maxMillis = math.MaxInt32 * 1000
	// maxAhead is how far a relay's clock may be ahead. A later reading is taken as made now, so that quotas see it.
	maxAhead = 5 * time.Minute
)

// OfOpen returns the readings of an open session, within bounds. The caller sets Key.
func OfOpen(v usagewire.OpenSession, now time.Time) Session {
	s := Session{ID: v.ID, Started: max(v.Started, 0), Metered: true}
	for _, t := range append(v.Hours[max(0, len(v.Hours)-sessionlog.MaxHours):], v.Totals) {
		r := Reading{At: max(t[0], 0), Millis: max(0, min(t[1], maxMillis)), Sent: max(0, min(t[2], maxBytes)), Received: max(0, min(t[3], maxBytes))}
		if r.At > now.Add(maxAhead).UnixMilli() {
			r.At = now.UnixMilli()
		}
		s.Readings = append(s.Readings, r)
	}
	return s
}

// OfRecord is OfOpen for the record of a session that has ended. The caller also sets Record.
func OfRecord(r sessionlog.Record, now time.Time) Session {
	r.DurationSeconds = min(r.DurationSeconds, maxMillis/1000) // before they become signed integers
	r.SentBytes, r.ReceivedBytes = min(r.SentBytes, maxBytes), min(r.ReceivedBytes, maxBytes)
	s := OfOpen(usagewire.OpenSessionOf(r, time.Time{}), now)
	if s.Metered = r.Metered != nil; !s.Metered {
		s.Readings[0].At = r.At.UnixMilli() // it counts at the time that it states
	}
	if r.Started.IsZero() {
		s.Started = s.Last().At - s.Last().Millis
	}
	return s
}
