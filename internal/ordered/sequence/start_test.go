package sequence

import (
	"slices"
	"testing"
	"time"
)

// A first group that cannot wait any longer stays readable, although each poll of its reader calls AwaitFirst.
func TestPressureEndsTheHold(t *testing.T) {
	now := time.Unix(1, 0)
	q := New[int](Policy{Deadline: time.Second})
	q.Arrive(now, 7)
	q.AwaitFirst(time.Second, time.Second)
	q.GiveUp(now, Pressure[int]{Full: true})
	q.AwaitFirst(time.Second, time.Second)
	if n := len(slices.Collect(q.Readable(now))); n != 1 {
		t.Errorf("%d groups are readable, want 1", n)
	}
}
