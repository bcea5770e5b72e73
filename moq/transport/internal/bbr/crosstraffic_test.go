package bbr

import (
	"math"
	"testing"
	"time"
)

// TestRank: the round trips of a path of 40 ms have been spread evenly up to 103 ms.
func TestRank(t *testing.T) {
	for _, c := range []struct {
		name   string
		lost   packetState
		latest time.Duration // round-trip time
		floor  time.Duration // the shortest lately
		want   float64
	}{
		{"no queue", packetState{near: 42 * ms}, 103 * ms, 40 * ms, 0},
		{"half a queue", packetState{near: 69 * ms}, 103 * ms, 40 * ms, 34.0 / 65},
		{"a full queue", packetState{near: 103 * ms}, 40 * ms, 40 * ms, 1},
		{"almost full counts as full", packetState{near: 96 * ms}, 40 * ms, 40 * ms, 1},
		{"no later packet has arrived", packetState{}, 103 * ms, 40 * ms, 1},
		{"the path has become longer", packetState{near: 101 * ms, limited: true}, 0, 100 * ms, 0},
		{"a sender without pauses keeps the queue full", packetState{near: 101 * ms}, 0, 100 * ms, 1},
	} {
		s := New(0, packet, 40*ms)
		for i := range s.history {
			s.history[i] = time.Duration(40+i) * ms
		}
		s.latest[0], s.floor = c.latest, [2]time.Duration{c.floor, c.floor}
		if got := s.rank(c.lost); math.Abs(got-c.want) > 0.001 {
			t.Errorf("%s: rank %.3f, want %.3f", c.name, got, c.want)
		}
	}
}
