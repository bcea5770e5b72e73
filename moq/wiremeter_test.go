package moq

import (
	"testing"
	"time"
)

// TestWireMeterKeepsTheTimeOfProbes: a sample gets the time of the probes that it has, without any pause before them.
func TestWireMeterKeepsTheTimeOfProbes(t *testing.T) {
	const interval, bytes = 50 * time.Millisecond, 1000
	var m wireMeter
	now := time.Unix(1e9, 0)
	probe := func() {
		now = now.Add(interval)
		m.add(now, bytes)
	}
	for range 2 {
		probe()
		for _, probes := range []int{2, 1, 3, 0} {
			for range probes {
				probe()
			}
			wantBits, wantTime := uint64(8*bytes*probes), time.Duration(probes)*interval
			if bits, took := m.take(); bits != wantBits || took != wantTime {
				t.Errorf("after %d probes take() = %d, %v, want %d, %v", probes, bits, took, wantBits, wantTime)
			}
		}
		probe()
		now = now.Add(time.Minute)
		m.reset()
	}
}
