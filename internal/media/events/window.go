package events

import (
	"fmt"
	"slices"
	"time"
)

const (
	// Linger is how long after its end a record is still repeated.
	Linger = 10 * time.Second
	// MaxWindow bounds the records of a Window, and MaxWindowSize the bytes of their data.
	MaxWindow, MaxWindowSize = 512, 256 << 10
)

// ErrFull refuses a record because too many others have not ended yet. It wraps ErrRate.
var ErrFull = fmt.Errorf("%w: %d events or %d KiB have not ended yet", ErrRate, MaxWindow, MaxWindowSize>>10)

// Window holds the records that still apply, in the order in which they were added. All its times are media times.
type Window struct {
	// EventType is that of the timeline. Set it first.
	EventType string

	entries []entry
	size    int // of their data
}

type entry struct {
	Record
	identity Identity
	end      time.Duration
	held     bool // it has its place in the window, and is not published yet
}

// Has reports whether r repeats a record of the window.
func (w *Window) Has(r Record) bool {
	identity := r.Identity(w.EventType)
	return slices.ContainsFunc(w.entries, func(e entry) bool { return e.identity == identity })
}

// Add adds a record, unless it is a repeat. A full window evicts the oldest records that have ended by now. If those
// are too few, Add returns ErrFull. A record without a media time counts as beginning now.
func (w *Window) Add(now time.Duration, r Record) (added bool, err error) {
	w.Expire(now)
	if w.Has(r) {
		return false, nil
	}
	count, size := 1, len(r.Data)
	for _, e := range w.entries {
		if e.end > now {
			count, size = count+1, size+len(e.Data)
		}
	}
	if count > MaxWindow || size > MaxWindowSize {
		return false, ErrFull
	}
	for len(w.entries) >= MaxWindow || w.size+len(r.Data) > MaxWindowSize {
		i := slices.IndexFunc(w.entries, func(e entry) bool { return e.end <= now })
		w.size -= len(w.entries[i].Data)
		w.entries = slices.Delete(w.entries, i, i+1)
	}
	start := now
	if r.Index == MediaTime {
		start = r.Time
	}
	w.entries = append(w.entries, entry{Record: r, identity: r.Identity(w.EventType), end: start + r.Duration(w.EventType)})
	w.size += len(r.Data)
	return true, nil
}

// Expire removes the records that ended more than Linger before now.
func (w *Window) Expire(now time.Duration) {
	w.entries = slices.DeleteFunc(w.entries, func(e entry) bool {
		expired := e.end+Linger < now
		if expired {
			w.size -= len(e.Data)
		}
		return expired
	})
}

// Records returns the records of the window, except those that are held back.
func (w *Window) Records() []Record {
	records := make([]Record, 0, len(w.entries))
	for _, e := range w.entries {
		if !e.held {
			records = append(records, e.Record)
		}
	}
	return records
}
