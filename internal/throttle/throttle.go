// Package throttle limits how often a log repeats the same line. Ask [Lines.Allow] before each line.
package throttle

import (
	"cmp"
	"maps"
	"math"
	"sync"
	"time"
)

// Once, as Lines.Every, repeats a line only after its text has changed or Clear was called.
const Once time.Duration = math.MaxInt64

// Lines decides which lines to write. Each line has a key, such as the address that it is about, and keys are limited
// independently. Set the fields before the first call. Methods are safe for concurrent use.
type Lines struct {
	Every  time.Duration // interval between lines of a key with the same text
	Change time.Duration // interval between lines of a key with different texts; 0 = no limit
	Burst  int           // lines of a key that may be written before Every applies; 0 = 1
	Keys   int           // maximum number of keys, 0 = 1000; while all of them wait for Every, lines with other keys are dropped

	mu   sync.Mutex // guards last
	last map[string]line
}

// line is the last line written for a key.
type line struct {
	text    string
	at      time.Time
	wait    time.Duration // from then on, until Every has passed for each line written
	skipped uint64        // lines dropped since then
}

func (l line) waits(now time.Time) time.Duration { return max(l.wait-now.Sub(l.at), 0) }

// Allow reports whether to write a line, and how many lines with its key were dropped since the last one.
func (l *Lines) Allow(now time.Time, key, text string) (skipped uint64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last, known := l.last[key]
	if !known && l.full(now) {
		return 0, false
	}
	wait := last.waits(now)
	if known && text != last.text && now.Sub(last.at) >= l.Change {
		wait = 0
	}
	if wait > time.Duration(max(l.Burst, 1)-1)*l.Every {
		last.skipped++
		l.last[key] = last
		return 0, false
	}
	if l.last == nil {
		l.last = make(map[string]line)
	}
	l.last[key] = line{text: text, at: now, wait: wait + l.Every}
	return last.skipped, true
}

// full drops keys that do not have to wait any more, if there are too many, and reports whether there still are.
func (l *Lines) full(now time.Time) bool {
	most := cmp.Or(l.Keys, 1000)
	if len(l.last) >= most {
		maps.DeleteFunc(l.last, func(_ string, last line) bool { return last.waits(now) == 0 })
	}
	return len(l.last) >= most
}

// Clear forgets a key, so that its next line is written. It reports whether there was a line.
func (l *Lines) Clear(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.last[key]
	delete(l.last, key)
	return known
}
