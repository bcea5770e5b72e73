package moq

import (
	"sync/atomic"
	"time"
)

// probation is how long after a switch a source may deliver only old data: relays whose routes form
// a loop pass on what each of them still has.
const probation = 2 * time.Second

// trial tells whether a broadcast's new source has yet to prove that it leads to the publisher.
// When a publisher disappears, relays fall back to each other's routes, which are about to end as
// well. Their subscriptions can then form a loop that keeps itself alive. So when no route is left,
// subscriptions to a source on trial end. Those of a live track whose end has been announced go on, so that they can
// complete; in a loop, orphanTimeout ends them.
type trial struct {
	until atomic.Pointer[time.Time] // from then on new groups can only come from the publisher; nil = no trial
}

// begin starts a trial when the source changes.
func (t *trial) begin(now time.Time) {
	until := now.Add(probation)
	t.until.Store(&until)
}

// groupArrived is called when a group starts to arrive.
func (t *trial) groupArrived(now time.Time) {
	if until := t.until.Load(); until != nil && !now.Before(*until) {
		t.until.CompareAndSwap(until, nil)
	}
}

func (t *trial) runs() bool { return t.until.Load() != nil }
