package route

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/capacity"
)

// reactionTime is how long relays downstream may take to follow a surcharge or its end: a dwell and a hand-over.
const reactionTime = 5 * time.Second

// bookings are the names that have been admitted to a link with a capacity. All others pay
// SurchargeFull unless there is room for them.
type bookings struct {
	names    []*entry // in order of admission
	admitted tally    // their rates
	refused  tally    // the rates of the names that are pulled over the link without being admitted
	average  uint64   // of the known rates of admitted names, or the last one; it is assumed for names whose rate is unknown
	settled  entrySet // admitted names that were overflow before, and so have shown that they cannot leave
	overflow entrySet // names that stay on the link without being admitted, as of the last balance
	excess   uint64   // the rates of the overflow together
	full     bool     // there is no room for an average name, as of the last balance

	trialEnds instant // until when the last change of the capacity lets refused names return; 0 = it has never changed
}

// tally adds up the rates of names.
type tally struct {
	bits           uint64 // the known rates together, bit/s
	known, unknown int    // how many names have a rate, and how many have none yet
}

// add adds the rate of a name, or with -1 takes it away.
func (t *tally) add(rate uint64, sign int) {
	if rate == 0 {
		t.unknown += sign
		return
	}
	t.bits += uint64(sign) * rate
	t.known += sign
}

// load returns the rates together, with an assumed one for each name whose rate is unknown.
func (t tally) load(assumed uint64) uint64 { return t.bits + uint64(t.unknown)*assumed }

// add adds the rate of an admitted name, or with -1 takes it away.
func (b *bookings) add(rate uint64, sign int) {
	if b.admitted.add(rate, sign); b.admitted.known > 0 {
		b.average = b.admitted.bits / uint64(b.admitted.known)
	}
}

// within reports whether the admitted names and more stay within a share of the capacity.
func (l *link) within(percent, more uint64) bool {
	b := &l.bookings
	return b.admitted.load(b.average)+more <= l.Capacity/100*percent
}

// hasRoom reports whether a name could be admitted. One that is on the link anyway goes before those that are not.
func (l *link) hasRoom(e *entry) bool {
	b := &l.bookings
	rate := cmp.Or(e.rate, b.average)
	if _, stays := b.overflow[e]; stays {
		return l.within(capacity.AdmitBelow, rate)
	}
	return l.within(capacity.AdmitBelow, rate+b.excess)
}

// fits reports whether a name is admitted to the link of a route, or would be.
func (e *entry) fits(r *received, now instant) bool {
	switch k := r.link; {
	case k.Capacity == 0, slices.Contains(e.booked, k):
		return true
	case e.awaitsReservation(r), r.health.full && !e.pulledOver(k) && k.betweenTrials(now):
		return false
	case !e.carry.on() && e.rate == 0:
		return !k.bookings.full
	default:
		return k.hasRoom(e)
	}
}

// awaitsReservation reports whether the readers of a name have left because of the surcharge. If that ended as soon as
// the name fits, all such names would come back for room that is enough for one.
func (e *entry) awaitsReservation(r *received) bool {
	return r.health.full && !e.carry.live && e.rate > 0
}

func (e *entry) mayReserve(r *received, now instant) bool {
	k := r.link
	return e.awaitsReservation(r) && !k.betweenTrials(now) && k.hasRoom(e) && !slices.Contains(e.booked, k)
}

// betweenTrials reports whether the capacity is being measured, and has not just been raised. Refused names then wait for
// the next raise, rather than return one by one as bitrates vary.
func (l *link) betweenTrials(now instant) bool {
	ended := l.bookings.trialEnds
	return ended.past(now) && now < ended.add(capacity.LongestPause)
}

// pulledOver reports whether the name's media crosses a link.
func (e *entry) pulledOver(k *link) bool {
	return e.carry.live && e.serving.chain != nil && (k.peer == e.serving.peer || k == e.second)
}

// book admits a name to the links that it is pulled over, if it fits, and releases the others.
func (e *entry) book(now instant) {
	if e.carry.live {
		e.reserved = 0
	}
	for _, k := range slices.Clone(e.booked) {
		reserved := e.reserved != 0 && !k.gone && e.from(k.peer) != nil
		if k.Capacity == 0 || !e.pulledOver(k) && !reserved {
			e.unbook(k)
		}
	}
	for _, k := range e.refusedBy {
		k.bookings.refused.add(e.rate, -1)
	}
	e.refusedBy = e.refusedBy[:0]
	var refused instant
	for i := range e.routes {
		switch k := e.routes[i].link; {
		case k.Capacity == 0 || !e.pulledOver(k) || slices.Contains(e.booked, k):
		case k.hasRoom(e):
			e.admit(k)
		default:
			refused = sooner(e.refused, now)
			e.refusedBy = append(e.refusedBy, k)
			k.bookings.refused.add(e.rate, 1)
		}
	}
	e.refused = refused
}

func (e *entry) admit(k *link) {
	e.booked, k.bookings.names = append(e.booked, k), append(k.bookings.names, e)
	k.bookings.add(e.rate, 1)
	if _, stays := k.bookings.overflow[e]; stays {
		k.bookings.settled.put(e, true)
	}
}

func (e *entry) unbook(k *link) {
	k.bookings.settled.put(e, false)
	e.booked = slices.DeleteFunc(e.booked, func(o *link) bool { return o == k })
	k.bookings.names = slices.DeleteFunc(k.bookings.names, func(o *entry) bool { return o == e })
	k.bookings.add(e.rate, -1)
	if len(e.booked) == 0 {
		e.reserved = 0
	}
}

func (e *entry) setRate(rate uint64) {
	for _, k := range e.booked {
		k.bookings.add(e.rate, -1)
		k.bookings.add(rate, 1)
	}
	for _, k := range e.refusedBy {
		k.bookings.refused.add(e.rate, -1)
		k.bookings.refused.add(rate, 1)
	}
	e.rate = rate
}

// hasDetour reports whether we, or a neighbour that pulls from us, could get a name without a link.
func (e *entry) hasDetour(k *link) bool {
	here := e.from(k.peer)
	return here != nil && e.best(func(r *received) bool { return r.joins(here) && r.trouble() == noTrouble }) != nil
}

// SetRates reports the rates of carried names in bit/s, and decides anew which of them fit into the
// links that have a capacity. Call it every few seconds while names are carried, and once after that.
func (t *Table) SetRates(now time.Time, rates map[string]uint64) []Change {
	for name, rate := range rates {
		if e := t.names[name]; e != nil {
			e.setRate(rate)
		}
	}
	return sorted(t.balanceAll(nil, t.epoch.at(now)))
}

func (t *Table) balanceAll(changes []Change, at instant) []Change {
	t.balanceAt = 0
	for _, k := range t.limited {
		changes = t.balance(changes, k, capacity.ShedAbove, at)
	}
	return changes
}

// setCapacity gives a link a capacity, or another one. Names that are on the link already are shed like admitted ones,
// the largest first: that takes the fewest moves, and a sender that is fair has held back those the most.
func (t *Table) setCapacity(k *link, bits uint64, at instant) []Change {
	before := k.Capacity
	k.Capacity = bits
	t.listLimited(k)
	if before == 0 {
		pulled := slices.DeleteFunc(t.affected(k), func(e *entry) bool { return !e.pulledOver(k) || slices.Contains(e.booked, k) })
		slices.SortStableFunc(pulled, func(a, b *entry) int { return cmp.Compare(a.rate, b.rate) })
		for _, e := range pulled {
			e.admit(k)
		}
	}
	if before != 0 && bits > before {
		k.bookings.trialEnds = at.add(2 * dwellShortest)
		return sorted(t.balance(nil, k, capacity.ShedAbove, at))
	}
	k.bookings.trialEnds = at
	return sorted(t.balance(nil, k, capacity.AdmitBelow, at))
}

// balance sheds names if the load exceeds a share of a link's capacity, and admits what fits.
func (t *Table) balance(changes []Change, k *link, percent uint64, at instant) []Change {
	b := &k.bookings
	names := t.affected(k)
	k.findOverflow(names, at)
	for _, e := range slices.Clone(b.names) {
		if e.reserved == 0 {
			continue
		}
		if e.reserved.past(at) { // no reader has come back, so it is a name like any other that nobody pulls
			e.unbook(k)
			e.setRate(0)
			e.reserved = 0
		}
		names = append(names, e)
	}
	if !k.within(percent, b.excess) {
		k.shed()
	}
	for _, e := range k.presentFirst(names) {
		if r := e.from(k.peer); r != nil && e.mayReserve(r, at) {
			e.admit(k)
			e.reserved = at.add(reactionTime)
		}
		changes = t.review(changes, e, at, false)
		if slices.Contains(e.booked, k) { // only this link's balance ends the reservation
			t.balanceAt = sooner(t.balanceAt, e.reserved)
		}
	}
	if full := !k.within(capacity.AdmitBelow, b.average+b.excess); full != b.full {
		b.full = full
		idle := slices.DeleteFunc(slices.Clone(k.entries), func(e *entry) bool { return e.carry.on() })
		changes = append(changes, t.reviewAll(idle, at)...)
	}
	return changes
}

// presentFirst orders names for admission. Those on the link take its room whether they are admitted or not.
func (l *link) presentFirst(names []*entry) []*entry {
	var present, others []*entry
	for _, e := range names {
		if e.pulledOver(l) {
			present = append(present, e)
		} else {
			others = append(others, e)
		}
	}
	return append(present, others...)
}

// findOverflow notes the names that have not left the link although they were refused.
func (l *link) findOverflow(names []*entry, now instant) {
	b := &l.bookings
	b.overflow, b.excess = nil, 0
	for _, e := range names {
		if e.refused != 0 && e.refused.add(reactionTime).past(now) && e.pulledOver(l) && !slices.Contains(e.booked, l) {
			b.overflow.put(e, true)
			b.excess += e.rate
		}
	}
}

// shed releases names until the rest would be admitted, the last admitted first. Names that have a
// detour go before the others, and also make room for the overflow.
func (l *link) shed() {
	const percent = capacity.AdmitBelow
	b := &l.bookings
	for i := len(b.names) - 1; i >= 0 && !l.within(percent, b.excess); i-- {
		e := b.names[i]
		if _, settled := b.settled[e]; !settled && e.hasDetour(l) {
			e.unbook(l)
		}
	}
	if l.within(capacity.ShedAbove, 0) && b.excess > 0 { // the rest would only trade places with the overflow
		return
	}
	for !l.within(percent, 0) {
		b.names[len(b.names)-1].unbook(l)
	}
}

// listLimited keeps Table.limited up to date after a link has changed.
func (t *Table) listLimited(k *link) {
	t.limited = slices.DeleteFunc(t.limited, func(o *link) bool { return o == k })
	if k.Capacity > 0 && !k.gone {
		t.limited = append(t.limited, k)
	} else {
		k.bookings.overflow, k.bookings.excess, k.bookings.full = nil, 0, false
	}
}
