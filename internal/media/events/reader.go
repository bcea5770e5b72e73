package events

import "time"

// Reader returns each record of a timeline once. It takes objects in any order, and from any number of subscriptions.
type Reader struct {
	// EventType is that of the timeline. Set it first.
	EventType string

	// recent and older are the identities that were seen last, each with the media time until which its record applies.
	// A record that is repeated stays among them.
	recent, older map[Identity]time.Duration
}

// Read returns the records of an object that are no repeats. skipped and err are those of [Parse].
func (r *Reader) Read(object []byte) (fresh []Record, skipped int, err error) {
	records, skipped, err := Parse(object)
	for _, record := range records {
		if r.Fresh(record) {
			fresh = append(fresh, record)
		}
	}
	return fresh, skipped, err
}

// Fresh reports whether a record is seen for the first time. The reader remembers at least 2 × MaxRecords.
// An id names a new event if that begins after the earlier one has ceased to apply, as in a [Window].
func (r *Reader) Fresh(record Record) bool {
	identity := record.Identity(r.EventType)
	until, seen := r.recent[identity]
	if !seen {
		until, seen = r.older[identity]
	}
	fresh := !seen || record.Time > until
	if fresh {
		until = record.Time + record.Duration(r.EventType) + Linger
	}
	if r.recent == nil || len(r.recent) >= 2*MaxRecords {
		r.recent, r.older = make(map[Identity]time.Duration), r.recent
	}
	r.recent[identity] = until
	return fresh
}
