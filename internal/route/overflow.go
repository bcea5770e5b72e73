package route

import (
	"cmp"
	"slices"

	"github.com/moqmesh/moqmesh/internal/capacity"
)

// stayMargin is by how many percent of its capacity a link has to be less full than the present one, for a name to move there
// that fits into neither.
const stayMargin = capacity.ShedAbove - capacity.AdmitBelow

// SetThroughput tells a table what a link was seen to deliver while it was full, in bit/s; 0 = unknown. That can be more than its
// capacity. It only decides where names go that fit into no link, from their next review on.
//
// It is not a method, because public packages have aliases of Table.
func SetThroughput(t *Table, p Peer, bits uint64) {
	if k := t.links[p]; k != nil {
		k.throughput = bits
	}
}

// keepLeastFull narrows down the routes of a name that fits nowhere. Of those whose last link is full, it keeps the one whose link
// would be least full. By price alone, all such names would overload the cheapest link while the others have some room left.
//
// The rule is only for names with viewers at this relay. For others, the announced price would depend on whether a neighbour pulls
// them, and that neighbour would come and go.
func (e *entry) keepLeastFull() {
	if !e.viewed.live {
		return
	}
	var least *received
	for i := range e.routes {
		switch r := &e.routes[i]; {
		case r.grade != feasible:
		case r.trouble() == noTrouble:
			return
		case r.lacksRoom() && (least == nil || e.compareFullness(r, least) < 0):
			least = r
		}
	}
	// How full a link further upstream is cannot be told, so a name leaves it only for a link that it does not overload.
	if least != nil && e.overloads(least.link) && e.fullOnlyUpstream() {
		least = nil
	}
	e.demote(fuller, func(r *received) bool { return r != least && r.lacksRoom() })
}

// fullOnlyUpstream reports whether the serving route is still feasible, and has a full link before its last one, which has room.
func (e *entry) fullOnlyUpstream() bool {
	r := e.current()
	return r != nil && r.grade == feasible && r.trouble() == troubleFull && !r.lacksRoom()
}

// lacksRoom reports whether the last link of a route is full, and nothing worse is wrong with the route.
func (r *received) lacksRoom() bool { return r.health.full && r.trouble() == troubleFull }

// compareFullness prefers the route whose link would be less full with the name, and then the cheaper one.
func (e *entry) compareFullness(a, b *received) int {
	return cmp.Or(cmp.Compare(e.fullness(a), e.fullness(b)), cmp.Compare(a.costOver(), b.costOver()), cmp.Compare(a.arrival, b.arrival))
}

// fullness returns the load that a route's link would have with the name, in percent of what the link can carry. The serving
// route gets stayMargin off that.
func (e *entry) fullness(r *received) float64 {
	percent := 100 * float64(e.loadWith(r.link)) / float64(max(r.link.Capacity, r.link.throughput))
	if e.serves(r) {
		percent -= stayMargin
	}
	return percent
}

// overloads reports whether the name would fill a link beyond the share at which names are shed.
func (e *entry) overloads(k *link) bool { return e.loadWith(k) > k.Capacity/100*capacity.ShedAbove }

// loadWith returns the rates of all names on a link, including this one, which the link has not admitted.
func (e *entry) loadWith(k *link) uint64 {
	b := &k.bookings
	load := b.admitted.load(b.average) + b.refused.load(b.average)
	if !slices.Contains(e.refusedBy, k) {
		load += cmp.Or(e.rate, b.average)
	}
	return load
}
