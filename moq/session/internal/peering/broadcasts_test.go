package peering

import (
	"sync/atomic"
	"testing"
)

// A session views a broadcast from its first subscription there to its last.
func TestBroadcasts(t *testing.T) {
	var (
		a           Broadcasts
		begun, over atomic.Uint64
	)
	want := func(step string, opened, closed uint64) {
		t.Helper()
		if o, c := begun.Load(), over.Load(); o != opened || c != closed {
			t.Errorf("%s: %d opened, %d closed, want %d and %d", step, o, c, opened, closed)
		}
	}
	video := a.Join("x", &begun, &over)
	audio := a.Join("x", &begun, &over)
	want("two tracks of one broadcast", 1, 0)
	other := a.Join("y", &begun, &over)
	want("another broadcast", 2, 0)
	video()
	want("one track left", 2, 0)
	audio()
	want("both tracks left", 2, 1)
	again := a.Join("x", &begun, &over)
	want("back again", 3, 1)
	again()
	other()
	want("all left", 3, 3)
	if len(a.subs) != 0 {
		t.Errorf("%d broadcasts are remembered without a subscription", len(a.subs))
	}
}
