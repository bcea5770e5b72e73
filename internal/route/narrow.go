package route

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// isWide reports whether a hop id needs more than the 62 bits of a QUIC varint.
func isWide(id uint64) bool { return id > wire.MaxVarint }

// NarrowPublisher returns the id by which a publisher is known behind a link whose varints have 62 bits. A wide id becomes a hash
// of 53 bits, which JavaScript can hold too.
func NarrowPublisher(id uint64) uint64 {
	if !isWide(id) {
		return id
	}
	return wire.RouteHash("", []uint64{id})>>11 | 1
}

// NarrowHops returns a hop list for a link whose varints have 62 bits, and leaves hops unchanged. A wide id becomes 0, as the cluster
// draft says, except the publisher's: each receiver would stamp that 0 differently, and a change of route would restart the viewers.
func NarrowHops(hops []uint64) []uint64 {
	if !slices.ContainsFunc(hops, isWide) {
		return hops
	}
	narrow := make([]uint64, len(hops))
	for i, id := range hops {
		if !isWide(id) {
			narrow[i] = id
		}
	}
	if publisher := NarrowPublisher(hops[0]); !slices.Contains(narrow, publisher) { // a repeated id would end the session
		narrow[0] = publisher
	}
	return narrow
}
