package replay_test

import (
	"encoding/hex"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/replay"
)

func TestListing(t *testing.T) {
	l := replay.NewListing(3, 300, []uint64{5, 6, 8, 200}, func(first, _ uint64) replay.Presence {
		if first == 7 {
			return replay.Missing
		}
		return replay.Unused
	})
	want := replay.Listing{
		{First: 3, Last: 4, Presence: replay.Missing}, {First: 5, Last: 6, Presence: replay.Recorded}, {First: 7, Last: 7, Presence: replay.Missing}, {First: 8, Last: 8, Presence: replay.Recorded},
		{First: 9, Last: 199, Presence: replay.Unused}, {First: 200, Last: 200, Presence: replay.Recorded}, {First: 201, Last: 300, Presence: replay.Missing},
	}
	if !slices.Equal(l, want) {
		t.Errorf("got %v, want %v", l, want)
	}
	const encoded = "03" + "0101" + "0001" + "0100" + "0000" + "02be01" + "0000" + "0163"
	if got := hex.EncodeToString(l.Append(nil)); got != encoded {
		t.Errorf("encoded as %s, want %s", got, encoded)
	}
	if got, err := replay.DecodeListing(l.Append(nil)); err != nil || !slices.Equal(got, want) {
		t.Errorf("decoded as %v, %v", got, err)
	}
	for group, want := range map[uint64]replay.Stretch{2: {}, 3: want[0], 6: want[1], 100: want[4], 300: want[6], 301: {}} {
		if got, ok := l.Find(group); got != want || ok != (want != replay.Stretch{}) {
			t.Errorf("Find(%d) = %v, %t", group, got, ok)
		}
	}
}

func TestInvalidListings(t *testing.T) {
	for _, invalid := range []string{"", "80", "0000", "000080", "000300", "0100ffffffffffffffff3f", "0000ffffffffffffffff3f0000"} {
		b, _ := hex.DecodeString(invalid)
		if l, err := replay.DecodeListing(b); err == nil {
			t.Errorf("%q is decoded as %v", invalid, l)
		}
	}
}
