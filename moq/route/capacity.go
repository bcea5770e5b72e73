package route

import (
	"slices"
	"time"
)

// Shares of a link's capacity, in percent. The space between them keeps a name from coming and going.
const (
	admitBelow = 90 // a name is admitted if the load stays below this
	shedAbove  = 95 // above this the names that came last are not admitted any more
)

// bookings are the names that have been admitted to a link with a capacity. All others pay
// SurchargeFull unless there is room for them.
type bookings struct {
	names []*entry // in order of admission
	load  uint64   // their known rates together, bit/s
	known int      // how many have a known rate
	full  bool     // there is no room for an average name, as of the last SetRates
}

// add adds the rate of a name to the load, or with -1 takes it away.
func (b *bookings) add(rate uint64, sign int) {
	if rate > 0 {
		b.load += uint64(sign) * rate
		b.known += sign
	}
}

// average is assumed for names whose rate is unknown.
func (b *bookings) average() uint64 { return b.load / uint64(max(b.known, 1)) }

// within reports whether the load and more stay within a share of the capacity.
func (l *link) within(percent, more uint64) bool {
	b := &l.bookings
	return b.load+uint64(len(b.names)-b.known)*b.average()+more <= l.Capacity/100*percent
}

// fits reports whether a name is admitted, or would be. A rate that is known counts after the readers have left, or
// they would come back.
func (l *link) fits(e *entry) bool {
	switch {
	case l.Capacity == 0, slices.Contains(e.booked, l):
		return true
	case !e.carry.on() && e.rate == 0:
		return !l.bookings.full
	case e.rate == 0:
		return l.within(admitBelow, l.bookings.average())
	}
	return l.within(admitBelow, e.rate)
}

// book admits a name to the links that it is pulled over, if it fits, and releases the others.
func (e *entry) book() {
	pulled := func(k *link) bool {
		return e.carry.live && e.serving.chain != nil && (k.peer == e.serving.peer || k == e.second)
	}
	for _, k := range slices.Clone(e.booked) {
		if !pulled(k) {
			e.unbook(k)
		}
	}
	for i := range e.routes {
		if k := e.routes[i].link; k.Capacity > 0 && pulled(k) && k.fits(e) && !slices.Contains(e.booked, k) {
			e.booked, k.bookings.names = append(e.booked, k), append(k.bookings.names, e)
			k.bookings.add(e.rate, 1)
		}
	}
}

func (e *entry) unbook(k *link) {
	e.booked = slices.DeleteFunc(e.booked, func(o *link) bool { return o == k })
	k.bookings.names = slices.DeleteFunc(k.bookings.names, func(o *entry) bool { return o == e })
	k.bookings.add(e.rate, -1)
}

// SetRates reports the rates of carried names in bit/s, and decides anew which of them fit into the
// links that state a capacity. Call it every few seconds while names are carried, and once after that.
func (t *Table) SetRates(now time.Time, rates map[string]uint64) []Change {
	for name, rate := range rates {
		if e := t.names[name]; e != nil {
			for _, k := range e.booked {
				k.bookings.add(e.rate, -1)
				k.bookings.add(rate, 1)
			}
			e.rate = rate
		}
	}
	var changes []Change
	for _, k := range t.limited {
		changes = t.balance(changes, k, t.epoch.at(now))
	}
	return sorted(changes)
}

// balance sheds what is too much for a link, and admits what fits.
func (t *Table) balance(changes []Change, k *link, at instant) []Change {
	b := &k.bookings
	for !k.within(shedAbove, 0) {
		b.names[len(b.names)-1].unbook(k)
	}
	for _, e := range t.affected(k) {
		changes = t.review(changes, e, at, false)
	}
	if full := !k.within(admitBelow, b.average()); full != b.full {
		b.full = full
		for _, e := range slices.Clone(k.entries) {
			changes = t.review(changes, e, at, false)
		}
	}
	return changes
}

// listLimited keeps Table.limited up to date after a link has changed.
func (t *Table) listLimited(k *link) {
	t.limited = slices.DeleteFunc(t.limited, func(o *link) bool { return o == k })
	if k.Capacity > 0 && !k.gone {
		t.limited = append(t.limited, k)
	}
}
