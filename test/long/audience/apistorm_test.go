//go:build long

package audience

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// TestStormAtTheAPI has 5,000 viewers ask for a seat within a second. Those for whom the store has no time are
// told 503, and ask again as the player does. Meanwhile an agent's heartbeats are answered before the next is due.
func TestStormAtTheAPI(t *testing.T) {
	const viewers, target, interval = 5000, 25 * time.Second, 2 * time.Second
	testtiming.PreferUs(t)
	a := openBox(t).gather(0, 0)
	a.Must(a.t, "PATCH", "/v1/streams/"+a.stream, a.key, map[string]any{"seats": viewers}, nil)

	ctx, stop := context.WithCancel(t.Context())
	var agent, crowd sync.WaitGroup
	var slowestBeat time.Duration
	agent.Go(func() {
		beat := heartbeat.Beat{Node: "east-edge1", Instance: "one", RelayOK: true}
		for range timing.Ticks(ctx, interval/10) {
			beat.Seq++
			sent := time.Now()
			if err := a.Ask("POST", "/v1/fleet/heartbeat", testfleet.MeterKey, beat, nil); err != nil {
				t.Error(err)
			}
			slowestBeat = max(slowestBeat, time.Since(sent))
		}
	})

	var postponed atomic.Int64
	waits, failures, before := make([]time.Duration, viewers), make([]error, viewers), a.used()
	for n := range viewers {
		crowd.Go(func() {
			time.Sleep(time.Second * time.Duration(n) / viewers)
			asked := time.Now()
			seat, err := a.admit("")
			for err != nil && strings.Contains(err.Error(), "503 Service Unavailable") && time.Since(asked) < testproc.Timeout {
				postponed.Add(1)
				time.Sleep(1500*time.Millisecond + rand.N(3*time.Second))
				seat, err = a.admit("")
			}
			if waits[n] = time.Since(asked); err == nil && seat.Token == "" {
				err = errors.New("sent to the queue")
			}
			failures[n] = err
		})
	}
	crowd.Wait()
	stop()
	agent.Wait()

	if failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil }); len(failures) > 0 {
		t.Errorf("%d viewers have no seat, for example: %v", len(failures), failures[0])
	}
	slices.Sort(waits)
	t.Logf("half have a seat after %v, all after %v (target: %v), with %d answers of 503 and %v of CPU time",
		waits[viewers/2], waits[viewers-1], target, postponed.Load(), a.used()-before)
	t.Logf("the slowest heartbeat took %v", slowestBeat)
	if slowestBeat > interval {
		t.Errorf("want heartbeats within %v", interval)
	}
}
