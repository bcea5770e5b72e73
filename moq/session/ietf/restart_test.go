package ietf_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// The relay of the new publisher has the old track too, so it is the first to notice, and has to tell the others.
func TestRestartWithViewersAtEveryRelay(t *testing.T) {
	for name, before := range map[string]uint64{"same numbers": 0, "lower numbers": 40} {
		t.Run(name, func(t *testing.T) {
			eachPlacing(t, func(r row, first, second *side) {
				old := r.offerAt(first, r.v, cameraTrack, nil)
				viewers := r.askEverywhere(cameraTrack)
				old.sendGroups("old", before)
				next := r.offerAt(second, r.v, cameraTrack, nil)
				next.sendGroups("new", 0)
				pass(2 * time.Second)
				expect(viewers, true, fmt.Sprint("old", before))
				expect(r.askEverywhere(cameraTrack), false, "new0")
			})
		})
	}
}

// Two publishers agree, and a third restarts the track at the relay of either or at another one.
func TestRestartReplacesAllFormerPublishers(t *testing.T) {
	for at := range 3 {
		for _, ring := range []bool{false, true} {
			t.Run(fmt.Sprintf("relay %d, ring %t", at, ring), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRow(t)
					if ring {
						r.link(r.last(), r.relays[0], defaultLink)
					}
					one := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
					other := r.offerAt(r.relays[1], r.v, cameraTrack, nil)
					viewers := r.askEverywhere(cameraTrack)
					one.sendGroups("old", 40)
					other.sendGroups("old", 40, 41)
					next := r.offerAt(r.relays[at], r.v, cameraTrack, nil)
					next.sendGroups("new", 0)
					expect(viewers, true, "old40", "old41")
					viewers = r.askEverywhere(cameraTrack)
					pass(3 * time.Second)
					next.sendGroups("new", 1)
					expect(viewers, false, "new0", "new1")
				})
			})
		}
	}
}
