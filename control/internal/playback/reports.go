// Package playback adds up what players report, by region: the time to the first frame, and stalls.
//
// Anybody with a seat can report anything. So a report counts only if the relay lists the session, a seat and an
// address count only so often, and a region's figure is the median of those of its accounts.
package playback

import (
	"hash/maphash"
	"maps"
	"net/netip"
	"sync"
	"time"
)

// Reports are kept in slots of time. The figures are those of the present slot and the ones before it.
const (
	slotLength = 5 * time.Minute
	slots      = 3
)

// What counts in one slot. Players report a first frame for each session, and stalls once a minute.
const (
	startsPerSeat   = 1
	periodsPerSeat  = 6
	seatsPerAddress = 10
)

// What one report can say.
const (
	longestPeriod = time.Minute
	stallSpacing  = 10 * time.Second // at most one stall counts in this time
)

// Limits on memory. An account with more viewers in a region is judged by a sample of them.
const (
	maxTallies        = 10_000  // pairs of a region and an account, in a slot
	maxSources        = 500_000 // seats and addresses in a slot
	maxTallySources   = 1000    // of those, for one pair
	maxWaiting        = 50_000  // reports whose session no relay has listed yet
	maxAccountWaiting = 500
	patience          = 30 * time.Second // how long they wait
)

// Report is what a player says about its session at a relay.
type Report struct {
	Region, Node string
	Scope, Token string // the account, and the id of the token
	Seat         string // the same for all tokens of a viewer
	Address      netip.Addr

	FirstFrame time.Duration // 0 = the report is about a period of watching
	Watched    time.Duration
	Stalled    time.Duration // a part of Watched
	Stalls     int
}

// Reports holds those of the last minutes. The zero value is ready for use. It is safe for concurrent use.
type Reports struct {
	mu      sync.Mutex // guards the following fields
	seed    maphash.Seed
	start   time.Time   // of the present slot
	slots   [slots]slot // the present one first
	sources int         // in the present slot
	waiting map[session]waiting
	waiters map[string]int // by scope
	swept   time.Time
}

type slot struct {
	tallies map[pair]*tally
	ignored map[string]int64 // reports, by region
}

type pair struct{ region, scope string }

type session struct{ node, token string }

type waiting struct {
	Report
	sender
	since time.Time
}

// sender has the hashes of a report's seat and address. The address itself is not kept.
type sender struct{ seat, address uint64 }

// tally is the sum of reports.
type tally struct {
	starts           histogram
	watched, stalled time.Duration
	stalls           int64
	sources          map[uint64]used // in the present slot only
}

// used counts the reports of a seat or an address.
type used struct{ starts, periods uint8 }

// Add counts a report if listed says that the relay has the session. A first frame comes before the relay's next
// heartbeat, so it waits for [Reports.Listed].
func (r *Reports) Add(now time.Time, v Report, listed func() bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.advanceLocked(now)
	from := sender{maphash.String(r.seed, v.Seat), maphash.Comparable(r.seed, network(v.Address))}
	v.Address = netip.Addr{}
	key := session{v.Node, v.Token}
	_, repeated := r.waiting[key]
	switch {
	case listed():
		r.countLocked(v, from)
	case v.FirstFrame > 0 && !repeated && len(r.waiting) < maxWaiting && r.waiters[v.Scope] < maxAccountWaiting:
		r.waiting[key] = waiting{v, from, now}
		r.waiters[v.Scope]++
	default:
		r.slots[0].ignored[v.Region]++
	}
}

// network returns what one subscriber has: an IPv4 address, or a /64 of IPv6.
func network(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	p, _ := a.Prefix(min(a.BitLen(), 64)) // the length fits the address
	return p
}

// Listed counts the reports that have waited for a relay to list these tokens.
func (r *Reports) Listed(now time.Time, node string, tokens []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.advanceLocked(now)
	for _, token := range tokens {
		if w, ok := r.waiting[session{node, token}]; ok {
			r.stopWaitingLocked(w)
			r.countLocked(w.Report, w.sender)
		}
	}
}

func (r *Reports) stopWaitingLocked(w waiting) {
	delete(r.waiting, session{w.Node, w.Token})
	if r.waiters[w.Scope]--; r.waiters[w.Scope] == 0 {
		delete(r.waiters, w.Scope)
	}
}

// advanceLocked drops what is too old.
func (r *Reports) advanceLocked(now time.Time) {
	if r.waiting == nil {
		r.seed, r.waiting, r.waiters = maphash.MakeSeed(), make(map[session]waiting), make(map[string]int)
	}
	if start := now.Truncate(slotLength); start.After(r.start) {
		for t := range maps.Values(r.slots[0].tallies) {
			t.sources = nil
		}
		for range min(start.Sub(r.start)/slotLength, slots) {
			copy(r.slots[1:], r.slots[:])
			r.slots[0] = slot{make(map[pair]*tally), make(map[string]int64)}
		}
		r.start, r.sources = start, 0
	}
	if now.Sub(r.swept) < patience/3 {
		return
	}
	r.swept = now
	for _, w := range r.waiting {
		if now.Sub(w.since) >= patience {
			r.stopWaitingLocked(w)
			r.slots[0].ignored[w.Region]++
		}
	}
}

func (r *Reports) countLocked(v Report, from sender) {
	present, key := r.slots[0], pair{v.Region, v.Scope}
	t := present.tallies[key]
	if t == nil && len(present.tallies) < maxTallies {
		t = &tally{sources: make(map[uint64]used)}
		present.tallies[key] = t
	}
	switch {
	case t == nil || !r.admitsLocked(t, from, v.FirstFrame > 0):
		present.ignored[v.Region]++
	case v.FirstFrame > 0:
		t.starts.add(v.FirstFrame)
	case v.Watched > 0:
		watched := min(v.Watched, longestPeriod)
		t.watched += watched
		t.stalled += time.Duration(min(max(v.Stalled.Seconds()/v.Watched.Seconds(), 0), 1) * float64(watched))
		t.stalls += min(max(int64(v.Stalls), 0), int64((watched+stallSpacing-1)/stallSpacing))
	}
}

// admitsLocked reports whether a sender may add another start or period to a tally, and notes that it does.
func (r *Reports) admitsLocked(t *tally, from sender, start bool) bool {
	seat, known := t.sources[from.seat]
	address := t.sources[from.address]
	switch {
	case !known && (len(t.sources) >= maxTallySources || r.sources >= maxSources):
		return false
	case start && seat.starts < startsPerSeat && address.starts < startsPerSeat*seatsPerAddress:
		seat.starts++
		address.starts++
	case !start && seat.periods < periodsPerSeat && address.periods < periodsPerSeat*seatsPerAddress:
		seat.periods++
		address.periods++
	default:
		return false
	}
	before := len(t.sources)
	t.sources[from.seat], t.sources[from.address] = seat, address
	r.sources += len(t.sources) - before
	return true
}
