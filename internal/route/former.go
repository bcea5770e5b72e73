package route

import "time"

// clientDelay is how long another route to the same publisher has to serve before clients are told,
// unless it is cheaper. It makes no difference to them, and when a broadcast ends, relays try
// routes that are about to end as well. Clients are then only told the end.
const clientDelay = 2 * time.Second

// former is what clients are told while relays are told something newer.
type former struct {
	view
	until instant
}

// delayClients decides whether clients are told the new view now. before is the previous view;
// announceAt still has the delay that has just ended.
func (e *entry) delayClients(before view, now instant) {
	old := before
	if e.former != nil {
		old = e.former.view
	}
	switch {
	case old.chain == nil, e.shown.chain == nil, same(old.chain, e.shown.chain),
		old.chain.publisher() != e.shown.chain.publisher(), e.shown.cold < old.cold:
		e.former = nil
	case !same(before.chain, e.shown.chain):
		e.former = &former{old, sooner(now, e.announceAt).add(clientDelay)}
	}
	if e.former.wait().past(now) {
		e.former = nil
	}
}

// wait returns when clients are told the same as relays; 0 = they are.
func (f *former) wait() instant {
	if f == nil {
		return 0
	}
	return f.until
}

// delayed reports whether a reader is a client that is still told the former route. If that does
// not fit it any more, it is withdrawn.
func (t *Table) delayed(e *entry, r Reader) bool {
	return e.former != nil && !t.relays.has(r.ID) && !e.former.through(r.ID) &&
		t.fits(r, e.former.chain.hops) && t.fits(r, e.shown.chain.hops)
}
