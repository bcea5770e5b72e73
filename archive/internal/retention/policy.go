// Package retention decides what an archive hides and what it deletes. It has no clock, lock or file; the store passes in the time
// and its inventory, and carries out the result.
//
// A [Policy] hides at once what is beyond its limits. Only a lasting limit deletes: the most lenient value that a [History] has
// seen during the hold, or since a track began if that is later. The clock is treated likewise. [Decide] starts from all that is stored each time, so what a mistake has
// hidden comes back when the mistake is corrected.
//
// Dates are in milliseconds since 1970.
package retention

import "time"

// Rule is why something is hidden or deleted.
type Rule string

// The rules are named after their settings. Order is a deletion on purpose.
const (
	Age          Rule = "age"
	Bytes        Rule = "bytes"
	AccountAge   Rule = "account_age"
	AccountBytes Rule = "account_bytes"
	MinFree      Rule = "min_free"
	Order        Rule = "order"
)

// Limits say how much is kept. Zero: no limit.
type Limits struct {
	Age   time.Duration
	Bytes int64
}

// Policy says what an archive keeps.
type Policy struct {
	Limits // of all recordings together
	// Account applies as well, to each account that Accounts lacks.
	Account  Limits
	Accounts map[string]Limits
	// MinFree is the space to leave on the disk, in bytes.
	MinFree int64
	// RingBuffer allows deleting recordings to keep MinFree. Without it, recording stops instead.
	RingBuffer bool
	// Hold is the running time for which a stricter limit or a jump of the clock only hides.
	Hold time.Duration
}

func (p Policy) of(account string) Limits {
	if own, ok := p.Accounts[account]; ok {
		return own
	}
	return p.Account
}

// reclaimed is the free space that may be kept by deleting.
func (p Policy) reclaimed() int64 {
	if p.RingBuffer {
		return p.MinFree
	}
	return 0
}

// Terms are the limits and the clock of one decision.
type Terms struct {
	Current, Lasting Policy
	// Now is the time of day. Earliest and Latest are what it would be by the other settings of the clock during the hold.
	Now, Earliest, Latest int64
	// Wait is the running time until the next held change takes effect; 0 = none is held.
	Wait time.Duration

	// history is that from which the terms were made; nil = no limit has changed.
	history *History
}

// Disk is the space of the file system, in bytes. The zero value says that deleting frees none of it.
type Disk struct{ Free, Size int64 }

// fullPercent of free space is where a disk is full, however recently MinFree was raised.
const fullPercent = 1

// Reserve is the free space below which the disk is full. A ring buffer then deletes without a hold, and any other archive stops
// recording.
func (t Terms) Reserve(d Disk) int64 {
	if !t.Current.RingBuffer {
		return t.Current.MinFree
	}
	return max(t.Lasting.MinFree, min(t.Current.MinFree, d.Size/100*fullPercent))
}
