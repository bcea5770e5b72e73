//go:build long

package audience

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
)

// beating is an edge as its agent reports it: who is there.
type beating struct {
	node string

	mu             sync.Mutex // guards what follows
	added, removed []string   // since the last beat
}

func (e *beating) join(id string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.added = append(e.added, id)
}

func (e *beating) leave(id string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.removed = append(e.removed, id)
}

// run beats until ctx ends.
func (e *beating) run(ctx context.Context, b *box) error {
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	beat := heartbeat.Beat{Node: e.node, Instance: e.node, RelayOK: true}
	for ctx.Err() == nil {
		e.mu.Lock()
		beat.Live = &heartbeat.Live{Base: beat.Seq, Added: e.added, Removed: e.removed}
		e.added, e.removed = nil, nil
		e.mu.Unlock()
		beat.Seq++
		var reply heartbeat.Reply
		if err := b.Ask("POST", "/v1/fleet/heartbeat", testfleet.MeterKey, beat, &reply); err != nil {
			return err
		}
		beat.Closed = reply.Close
		if reply.Scope != nil {
			beat.ScopeRev = reply.Scope.Rev
		}
		if reply.Routes != nil {
			beat.RoutesRev = reply.Routes.Rev
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// change has so many viewers leave in each second, and as many come. Who waits asks when the API says. Once the seats
// of those who left are given on, it measures.
func (a *audience) change(rate int, length time.Duration) {
	t := a.t
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var wait sync.WaitGroup
	defer wait.Wait()
	defer cancel()
	fail := func(err error) {
		if err != nil && ctx.Err() == nil {
			t.Error(err)
			cancel()
		}
	}

	var edges []*beating
	for _, node := range []string{"east-edge1", "east-edge2", "west-edge1", "west-edge2", "east-origin", "west-origin"} {
		e := &beating{node: node}
		edges = append(edges, e)
		for n := len(edges) - 1; n < len(a.seated) && len(edges) <= 4; n += 4 {
			e.join(a.seated[n].ID)
		}
		wait.Go(func() { fail(e.run(ctx, a.box)) })
	}

	var mu sync.Mutex // guards there
	there := slices.Clone(a.seated)
	var seats, left, asked, failed atomic.Int64
	comes := func(ticket string) {
		for ctx.Err() == nil {
			v, err := a.admit(ticket)
			asked.Add(1)
			if err != nil { // as pages do, it comes again
				failed.Add(1)
				v = seatOrTicket{Ticket: ticket, RetryMs: 2000}
			}
			if v.Token != "" {
				seats.Add(1)
				mu.Lock()
				edges[len(there)%4].join(v.ID)
				there = append(there, v)
				mu.Unlock()
				return
			}
			ticket = v.Ticket
			select {
			case <-time.After(time.Duration(v.RetryMs) * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
	wait.Go(func() { // those who wait, and then those who come
		for _, w := range a.waiting {
			wait.Go(func() { comes(w.name) })
			time.Sleep(time.Millisecond)
		}
		tick := time.NewTicker(time.Second / time.Duration(rate))
		defer tick.Stop()
		for gone := 0; ; gone++ {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
			mu.Lock()
			edges[gone%4].leave(there[gone].ID)
			mu.Unlock()
			left.Add(1)
			if gone > rate*int(store.Absence/time.Second) { // as seats are given on
				wait.Go(func() { comes("") })
			}
		}
	})

	sleep := func(d time.Duration) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	sleep(store.Absence + 15*time.Second)
	cpu, seated, calls, began := a.used(), seats.Load(), asked.Load(), time.Now()
	leftBefore := left.Load()
	sleep(length)
	took := time.Since(began).Seconds()
	cores, given := (a.used()-cpu).Seconds()/took, float64(seats.Load()-seated)/took
	t.Logf("%.0f new seats and %.0f calls for seats a second take %.2f CPUs; %d calls failed", given, float64(asked.Load()-calls)/took, cores, failed.Load())
	if freed := float64(left.Load()-leftBefore) / took; given <= freed/2 {
		t.Fatalf("%.0f seats a second are freed, but only %.0f are given to those who wait", freed, given)
	}
	t.Logf("%d new seats a second would take %.2f CPUs (target: less than 1)", rate, cores*float64(rate)/given)
}
