package control

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
)

// fakeChannel takes every alert at once.
type fakeChannel struct {
	alerts *alerts
	sent   int
	last   []fleet.Alert // delivered while it ends
}

func (c *fakeChannel) Run(ctx context.Context) error {
	<-ctx.Done()
	c.SendAll(c.last)
	return context.Cause(ctx)
}

func (c *fakeChannel) SendAll(all []fleet.Alert) {
	c.sent += len(all)
	for _, v := range all {
		c.alerts.settle(v)
	}
}

func (c *fakeChannel) Configured() bool { return true }

func (c *fakeChannel) Remind(time.Time, []fleet.Alert) {}

func (c *fakeChannel) MarkDelivered([]fleet.Alert) {}
func (c *fakeChannel) Waits() bool                 { return false }

func (c *fakeChannel) Waiting() []fleet.Alert { return nil }

func (c *fakeChannel) Reach(context.Context) error { return nil }

func (c *fakeChannel) Failing() (time.Time, error) { return time.Time{}, nil }

// TestStoreThatHangsHoldsUpNoAlert: an outage may affect the store and the relays at the same time.
func TestStoreThatHangsHoldsUpNoAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		a := &alerts{
			log: discard, term: func() uint64 { return 1 }, count: func(fleet.Alert) {},
			delivered: func(ctx context.Context, _ time.Time, v delivered) (delivered, error) {
				<-ctx.Done()
				return v, ctx.Err()
			},
			ongoing: func() []fleet.Alert { return nil },
			keep:    func(ctx context.Context, _ fleet.Alert) error { <-ctx.Done(); return ctx.Err() },
			settled: make(chan fleet.Alert, maxPending),
		}
		operator := &fakeChannel{alerts: a}
		a.channel = operator
		a.take(make([]fleet.Alert, 10))
		ended := make(chan error)
		go func() { ended <- a.run(ctx) }()
		time.Sleep(storeTime + time.Millisecond)
		if operator.sent != 10 || !a.leads() {
			t.Errorf("%d of 10 alerts are sent; leads: %v", operator.sent, a.leads())
		}
		cancel()
		<-ended
	})
}

// TestDeliveredAlertsAreKept: delivered alerts are saved when the store is back, and before an instance ends. Otherwise
// other instances would repeat them.
func TestDeliveredAlertsAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var kept atomic.Int64
		var down atomic.Bool
		down.Store(true)
		a := &alerts{
			log: discard, term: func() uint64 { return 1 }, count: func(fleet.Alert) {},
			delivered: func(_ context.Context, _ time.Time, v delivered) (delivered, error) { return v, nil }, markDelivered: func([]fleet.Alert) {},
			ongoing: func() []fleet.Alert { return nil },
			keep: func(ctx context.Context, _ fleet.Alert) error {
				if down.Load() {
					return context.DeadlineExceeded
				}
				if ctx.Err() == nil {
					kept.Add(1)
				}
				return ctx.Err()
			},
			settled: make(chan fleet.Alert, maxPending),
		}
		a.channel = &fakeChannel{alerts: a, last: make([]fleet.Alert, 10)}
		ended := make(chan error)
		go func() { ended <- a.run(ctx) }()
		a.take(make([]fleet.Alert, 10))
		time.Sleep(time.Minute)
		synctest.Wait()
		down.Store(false)
		time.Sleep(2 * followPeriod)
		synctest.Wait()
		if kept.Load() != 10 {
			t.Errorf("%d of 10 alerts are kept once the store is back", kept.Load())
		}
		cancel()
		<-ended
		if kept.Load() != 20 {
			t.Errorf("%d of 20 alerts are kept in the end", kept.Load())
		}
	})
}
