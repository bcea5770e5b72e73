//go:build e2e && long

package fleet

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
)

// TestLongAccountAtEveryLimit has the default limits, and an account that keeps changing what all agents are told.
// Other accounts' new streams work meanwhile, and no relay is reported down. How soon they work depends on the processor,
// since each change waits until the API has read all streams again, so that time is only logged.
func TestLongAccountAtEveryLimit(t *testing.T) {
	f, g := greedyFleet(t, conf.Default().Account)
	ctx, stop := context.WithCancel(t.Context())
	var calls sync.WaitGroup
	defer calls.Wait()
	defer stop()
	keep := func(call func(n int) error) {
		calls.Go(func() {
			for n := 1; ctx.Err() == nil; n++ {
				if call(n) != nil { // it is at its limits
					time.Sleep(20 * time.Millisecond)
				}
			}
		})
	}
	keep(func(n int) error { return f.Ask("DELETE", fmt.Sprint("/v1/tokens/open", n), g.key, nil, nil) })
	keep(func(n int) error {
		return f.Ask("PATCH", "/v1/streams/st_1", g.key, map[string]any{"protected": n%2 == 0}, nil)
	})
	keep(func(int) error {
		return f.Ask("POST", "/v1/tokens/viewer", g.key, map[string]any{"stream": "st_100"}, nil)
	})
	for range 5 {
		took := newStreamWorks(t, f)
		t.Logf("a new account's stream works on all relays after %v (target: 4s)", took.Round(10*time.Millisecond))
	}
	var o fleet.Overview
	if err := f.Ask("GET", "/v1/fleet", testfleet.OperatorKey, nil, &o); err != nil || o.Headline() != "All relays work" || len(o.Events) > 0 {
		t.Errorf("the status is %q, after %v: %v", o.Headline(), o.Events, err)
	}
}
