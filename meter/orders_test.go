package meter

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/tasklog"
)

func TestOrdersToClose(t *testing.T) {
	o := newOrders(2)
	o.take(0, heartbeat.Beat{}, heartbeat.Reply{Close: []string{"b", "a"}})
	o.take(1, heartbeat.Beat{}, heartbeat.Reply{Close: []string{"a", "c"}})
	ids := o.toClose()
	if !slices.Equal(ids, []string{"a", "b", "c"}) {
		t.Errorf("to close: %q", ids)
	}
	if d := o.done(0); len(d.closed) > 0 {
		t.Errorf("acknowledged before it was done: %q", d.closed)
	}
	o.haveClosed(ids)
	if d := o.done(0); !slices.Equal(d.closed, []string{"b", "a"}) || len(o.toClose()) > 0 {
		t.Errorf("done %q, still to close %q", d.closed, o.toClose())
	}
	// If an API repeats an order, there is a new session.
	o.take(1, heartbeat.Beat{}, heartbeat.Reply{Close: []string{"c"}})
	if ids := o.toClose(); !slices.Equal(ids, []string{"c"}) {
		t.Errorf("to close again: %q", ids)
	}
	o.take(0, heartbeat.Beat{}, heartbeat.Reply{})
	o.haveClosed([]string{"c"})
	if len(o.closed) != 1 {
		t.Errorf("what nobody asks for any more is kept: %v", o.closed)
	}
}

// With several APIs the newest document applies, and one that lags behind changes nothing. An API that knows the
// current document may replace it with an older one.
func TestOrdersTakeDocuments(t *testing.T) {
	o := newOrders(2)
	take := func(reported, rev uint64) uint64 {
		o.take(0, heartbeat.Beat{ScopeRev: reported}, heartbeat.Reply{Scope: &heartbeat.Document{Rev: rev}})
		scope, _ := o.wanted()
		return scope.want.Rev
	}
	for _, step := range []struct{ reported, rev, want uint64 }{{0, 5, 5}, {0, 4, 5}, {3, 6, 6}, {6, 2, 2}, {2, 0, 2}} {
		if got := take(step.reported, step.rev); got != step.want {
			t.Errorf("told of %d the API sends %d: want %d, have %d", step.reported, step.rev, step.want, got)
		}
	}
}

// Revisions of different stores are not compared. If APIs have different stores, the relay follows one of them as long
// as it responds.
func TestOrdersOfTwoStores(t *testing.T) {
	o := newOrders(2)
	for _, step := range []struct {
		what   string
		api    int
		store  string
		rev    uint64
		want   uint64
		strays bool
	}{
		{"the first", 0, "right", 5, 5, false},
		{"a newer one of another store", 1, "wrong", 9, 5, true},
		{"the next of ours", 0, "right", 6, 6, false},
		{"the first API was started on another store: it has an older file", 0, "wrong", 3, 3, false},
		{"and on the right one again", 0, "right", 2, 3, true},
		{"both are", 1, "right", 2, 2, false},
		{"an API that names no store, and lags", 1, "", 1, 2, false},
	} {
		err := o.take(step.api, heartbeat.Beat{ScopeRev: 1}, heartbeat.Reply{Store: step.store, Scope: &heartbeat.Document{Rev: step.rev}})
		if scope, _ := o.wanted(); scope.want.Rev != step.want || (err != nil) != step.strays {
			t.Errorf("%s: have %d, want %d; %v", step.what, scope.want.Rev, step.want, err)
		}
	}
	o.lost(0)
	o.lost(1)
	if err := o.take(1, heartbeat.Beat{}, heartbeat.Reply{Store: "wrong", Scope: &heartbeat.Document{Rev: 1}}); err != nil {
		t.Errorf("no API answers for the store that we have, and %v", err)
	}
}

func TestBackoff(t *testing.T) {
	for failures := range 100 {
		limit := min(period/2<<min(max(failures-1, 0), 10), tasklog.LongestWait)
		if w := tasklog.RetryAfter(failures); w < limit/2 || w > limit {
			t.Errorf("after %d failures: %v, want half of %v to all", failures, w, limit)
		}
	}
	if w := nextBeat(heartbeat.Reply{NextS: 1e300}); w != period {
		t.Errorf("next beat in %v", w)
	}
	if w := nextBeat(heartbeat.Reply{NextS: 0.001}); w != 500*time.Millisecond {
		t.Errorf("next beat in %v", w)
	}
}
