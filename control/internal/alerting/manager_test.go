package alerting

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// fakeChannel takes every alert at once.
type fakeChannel struct {
	alerts *Manager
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
		a := manager(t, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, nil)
		operator := &fakeChannel{alerts: a}
		a.channel = operator
		a.Raise(make([]fleet.Alert, 10))
		ended := make(chan error)
		go func() { ended <- a.Run(ctx) }()
		time.Sleep(storeTime + time.Millisecond)
		if operator.sent != 10 || !a.Leads() {
			t.Errorf("%d of 10 alerts are sent; leads: %v", operator.sent, a.Leads())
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
		a := manager(t, func(ctx context.Context) error {
			if down.Load() {
				return context.DeadlineExceeded
			}
			return ctx.Err()
		}, &kept)
		a.channel = &fakeChannel{alerts: a, last: make([]fleet.Alert, 10)}
		ended := make(chan error)
		go func() { ended <- a.Run(ctx) }()
		a.Raise(make([]fleet.Alert, 10))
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

// shakyStore leads, and answers each call as fail does.
type shakyStore struct {
	Store
	fail func(context.Context) error
	kept *atomic.Int64 // counts saved alerts
}

func (s shakyStore) Term() uint64                                          { return 1 }
func (s shakyStore) Yield()                                                {}
func (s shakyStore) Alerts(ctx context.Context) ([]json.RawMessage, error) { return nil, s.fail(ctx) }
func (s shakyStore) AlertsRevision(ctx context.Context) (uint64, error)    { return 0, s.fail(ctx) }

func (s shakyStore) AddAlert(ctx context.Context, _ string, _ time.Time, _ json.RawMessage) error {
	err := s.fail(ctx)
	if err == nil {
		s.kept.Add(1)
	}
	return err
}

func manager(t *testing.T, fail func(context.Context) error, kept *atomic.Int64) *Manager {
	t.Helper()
	tr, err := tracker.Open(t.Context(), tracker.Config{})
	if err != nil {
		t.Fatal(err)
	}
	return New(Config{
		Store: shakyStore{fail: fail, kept: kept}, Tracker: tr, Log: slog.New(slog.DiscardHandler),
		Raised: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "alerts_total"}, []string{"type"}),
	})
}
