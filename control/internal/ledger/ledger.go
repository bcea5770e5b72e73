// Package ledger turns what relays report about sessions into usage by the hour.
//
// A report holds the totals of a session since its start. The ledger remembers the highest totals of each open session,
// its checkpoint, and books only what a report adds to them. So a report may be lost, repeated or late, and each byte
// still counts once. [Book] and [Plan] are the rules, [Writer] collects reports, and package store keeps the result.
package ledger

import (
	"math/bits"
	"strings"
	"time"
)

// Lengths of the periods that usage is summed by, in milliseconds. Days are those of UTC.
const (
	Hour = int64(time.Hour / time.Millisecond)
	Day  = 24 * Hour
)

// Counts is an amount of usage.
type Counts struct {
	Sessions       int64 // that ended
	Millis         int64
	Sent, Received int64 // bytes
}

// MaxCount is where sums stop growing, so that adding up many of them does not overflow: 36 petabytes.
const MaxCount = 1 << 55

// Plus returns the sum of two amounts.
func (c Counts) Plus(d Counts) Counts {
	return Counts{c.Sessions + d.Sessions, min(c.Millis+d.Millis, MaxCount), min(c.Sent+d.Sent, MaxCount), min(c.Received+d.Received, MaxCount)}
}

// Reading has the totals of a session at a moment. None is negative.
type Reading struct {
	At                     int64 // Unix time in milliseconds
	Millis, Sent, Received int64
}

// Key says whose usage something is.
type Key struct {
	Scope, Stream, Region, Kind string
	// Node and Peer are set for a link only: the relay that dialled it, and the other one.
	Node, Peer string
}

// Internal is the kind of usage that operators and the control API cause themselves. It is nobody's viewer or publisher, and
// counts towards no quota.
const Internal = "internal"

// Session is a report about one session or link.
type Session struct {
	ID string
	Key
	Started  int64     // Unix time in milliseconds
	Readings []Reading // oldest first; at least one
	// Metered is false for the record of an older relay or agent, which says nothing of when its bytes were sent.
	Metered bool
	// Record is set if the session has ended.
	Record *Record
	// Allowance limits what the report may add; nil = nothing does.
	Allowance *Allowance
}

// Record has what is kept about an ended session besides its usage.
type Record struct{ Node, TokenID, Subject, Transport, Reason string }

// Last returns the newest reading.
func (s Session) Last() Reading { return s.Readings[len(s.Readings)-1] }

// Run returns the part of the id that all sessions of one run of a relay share. Their checkpoints are stored together.
func (s Session) Run() string { return s.ID[:max(0, strings.LastIndexByte(s.ID, '-'))] }

// Entry is the usage of a key in the hour or day that begins at Start.
type Entry struct {
	Start int64
	Key
}

// Book has usage by the hour.
type Book map[Entry]Counts

// maxSpread is the longest time between two readings over which usage is spread. It bounds the work for a wrong clock.
const maxSpread = 31 * Day

// Advance books what a report adds to the session's checkpoint, and returns the new checkpoint. The checkpoint of a
// session that is new is its start.
func (b Book) Advance(checkpoint Reading, s Session) Reading {
	for _, r := range s.Readings {
		next := Reading{max(r.At, checkpoint.At), max(r.Millis, checkpoint.Millis), max(r.Sent, checkpoint.Sent), max(r.Received, checkpoint.Received)}
		grown := Counts{Millis: next.Millis - checkpoint.Millis, Sent: next.Sent - checkpoint.Sent, Received: next.Received - checkpoint.Received}
		b.spread(s.Key, max(checkpoint.At, r.At-maxSpread), r.At, grown)
		checkpoint = next
	}
	if s.Record != nil {
		b.add(Floor(s.Last().At, Hour), s.Key, Counts{Sessions: 1})
	}
	return checkpoint
}

// spread divides usage among the hours of [from, to) as if it had flowed evenly. If the relay's clock was set back, to
// is before from, and its hour gets everything.
func (b Book) spread(key Key, from, to int64, rest Counts) {
	for from < to && Floor(from, Hour)+Hour < to {
		hour := Floor(from, Hour)
		part, whole := hour+Hour-from, to-from
		c := Counts{Millis: share(rest.Millis, part, whole), Sent: share(rest.Sent, part, whole), Received: share(rest.Received, part, whole)}
		b.add(hour, key, c)
		rest.Millis, rest.Sent, rest.Received = rest.Millis-c.Millis, rest.Sent-c.Sent, rest.Received-c.Received
		from = hour + Hour
	}
	b.add(Floor(min(from, to), Hour), key, rest)
}

func (b Book) add(start int64, key Key, c Counts) {
	if c != (Counts{}) {
		b[Entry{start, key}] = b[Entry{start, key}].Plus(c)
	}
}

// share returns n × part / whole without overflow, for 0 <= part <= whole.
func share(n, part, whole int64) int64 {
	hi, lo := bits.Mul64(uint64(n), uint64(part))
	q, _ := bits.Div64(hi, lo, uint64(whole))
	return int64(q)
}

// Floor returns the start of the hour or day that contains a time.
func Floor(ms, period int64) int64 { return ms - (ms%period+period)%period }

// Month returns the start of the calendar month (UTC) that contains a time.
func Month(t time.Time) time.Time {
	y, m, _ := t.UTC().Date()
	return time.Date(y, m, 1, 0, 0, 0, 0, time.UTC)
}
