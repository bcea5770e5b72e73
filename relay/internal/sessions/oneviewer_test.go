package sessions

import (
	"maps"
	"testing"
	"time"
)

// TestOneViewerForASeat runs sessions that subscribe from one second to another, and notes when each is evicted.
func TestOneViewerForASeat(t *testing.T) {
	type span struct {
		seat     string
		from, to int
		idle     bool
	}
	for name, tc := range map[string]struct {
		sessions []span
		want     map[uint64]int
	}{
		"three share a token": {[]span{{"a", 0, 99, false}, {"a", 0, 99, false}, {"a", 5, 99, false}}, map[uint64]int{0: 10, 1: 11}},
		"two seats":           {[]span{{"a", 0, 99, false}, {"b", 0, 99, false}}, nil},
		"a renewal":           {[]span{{"a", 0, 39, false}, {"a", 30, 99, false}}, nil},
		"a short probe":       {[]span{{"a", 0, 99, false}, {"a", 30, 39, false}}, nil},
		"a spare connection":  {[]span{{"a", 0, 99, false}, {"a", 1, 99, true}}, nil},
		"a lost connection":   {[]span{{"a", 0, 99, false}, {"a", 30, 99, false}}, map[uint64]int{0: 40}},
		"taking turns":        {[]span{{"a", 0, 99, false}, {"a", 1, 99, false}, {"a", 13, 99, false}}, map[uint64]int{0: 11, 1: 13}},
		"a dispute ends":      {[]span{{"a", 0, 99, false}, {"a", 0, 85, false}, {"a", 80, 99, false}}, map[uint64]int{0: 10}},
	} {
		var r seatRule
		got := make(map[uint64]int)
		for second := range 99 {
			var all []occupant
			for id, s := range tc.sessions {
				if _, gone := got[uint64(id)]; !gone && s.from <= second && second <= s.to {
					all = append(all, occupant{id: uint64(id), seat: s.seat, subscribes: !s.idle})
				}
			}
			for _, o := range r.sweep(time.Unix(int64(second), 0), all) {
				got[o.id] = second
			}
		}
		if !maps.Equal(got, tc.want) {
			t.Errorf("%s: evicted %v, want %v", name, got, tc.want)
		}
	}
}
