package route

import (
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/moq/wire"
)

func TestNarrowHops(t *testing.T) {
	const wide = 1<<63 | 5
	alias := NarrowPublisher(wide)
	if alias == 0 || alias >= 1<<53 || alias == NarrowPublisher(wide+1) {
		t.Fatalf("NarrowPublisher(%d) = %d, want an id of its own below 2^53", uint64(wide), alias)
	}
	for _, tt := range []struct{ hops, want []uint64 }{
		{nil, nil},
		{[]uint64{wire.MaxVarint, 0, 5}, []uint64{wire.MaxVarint, 0, 5}},
		{[]uint64{9, wide, 5, 1 << 62}, []uint64{9, 0, 5, 0}},
		{[]uint64{wide, 5}, []uint64{alias, 5}},
		{[]uint64{wide, alias}, []uint64{0, alias}},
	} {
		before := slices.Clone(tt.hops)
		if got := NarrowHops(tt.hops); !slices.Equal(got, tt.want) || !slices.Equal(tt.hops, before) {
			t.Errorf("NarrowHops(%v) = %v and leaves %v, want %v", before, got, tt.hops, tt.want)
		}
	}
}
