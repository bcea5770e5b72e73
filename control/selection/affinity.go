package selection

import (
	"crypto/sha256"
	"encoding/binary"
)

const (
	// gatherMargin is how far the load of an edge may be above the mean of its region while it keeps its streams.
	gatherMargin = 0.1
	// gatherCeiling is the load above which it does not, so that no edge saturates while another has room.
	gatherCeiling = 0.7
	// rushCeiling is the load that the arriving viewers of one stream may bring an edge to if each takes a whole [seat]. What
	// they really take is known only afterwards.
	rushCeiling = 0.8

	// A viewer's load is estimated from at least minSample sessions, since that of a nearly idle edge is mostly fixed. It is at
	// least minSeat, in case new viewers watch heavier streams than those that the edge has.
	minSample, minSeat = 50, 0.002
)

// Gather makes [Regions] and [Measurements.Offer] prefer the same few edges of each region for all viewers of a stream, so
// that it is copied to fewer. It changes the edges in place.
//
// Edges that are not much busier than the others are ranked by a rendezvous hash. That needs no state, so instances of the API
// agree. When an edge fills up or fails, only its own streams move, each to one other edge.
func Gather(regions []Region, stream string) {
	for _, r := range regions {
		var total, up float64
		for i := range r.Edges {
			e := &r.Edges[i]
			if e.seat = min(max(e.Load/float64(max(e.Sessions, minSample)), minSeat), seat); e.rushed() {
				e.seat = seat
			}
			if e.Status == Up {
				total, up = total+e.load(), up+1
			}
		}
		for i := range r.Edges {
			e := &r.Edges[i]
			if e.affinity = 0; e.Status == Up && !e.rushed() && e.load() <= min(total/up+gatherMargin, gatherCeiling) {
				hash := sha256.Sum256([]byte(stream + " " + e.ID))
				e.affinity = binary.BigEndian.Uint64(hash[:]) | 1
			}
		}
	}
}

func (e *Edge) rushed() bool { return e.Load+seat*float64(e.Arriving) > rushCeiling }
