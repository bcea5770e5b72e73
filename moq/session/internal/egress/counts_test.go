package egress

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Groups that arrived before the viewer, or have no arrival time, are not timed.
func TestOnlyGroupsThatArriveWhileViewedAreTimed(t *testing.T) {
	began := time.Now().Add(-time.Minute)
	counters := new(core.Counters)
	d := &Sender{counters: new(atomic.Pointer[core.Counters])}
	d.counters.Store(counters)
	v := &Delivery{sender: d, since: began}
	timed := func(arrived time.Time) (n uint64) {
		_, before, _ := counters.Forwarding.Read()
		for range sampleEvery {
			if d.timeNext() {
				v.timeGroup(arrived)
			}
		}
		_, after, _ := counters.Forwarding.Read()
		return after - before
	}
	for name, tc := range map[string]struct {
		arrived time.Time
		want    uint64
	}{
		"cached": {began.Add(-time.Second), 0},
		"local":  {time.Time{}, 0},
		"live":   {began.Add(time.Second), 1},
	} {
		if got := timed(tc.arrived); got != tc.want {
			t.Errorf("%s: %d of %d groups timed, want %d", name, got, sampleEvery, tc.want)
		}
	}
}
