package moq_test

import (
	"testing"

	"github.com/moqmesh/moqmesh/moq"
)

// A reader of the live edge gets everything that arrives while it waits, but nothing earlier; one
// that has fallen behind continues at the edge.
func TestNextInTime(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := b.Create("v", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	write := func(from, to uint64) {
		t.Helper()
		for n := from; n <= to; n++ {
			if err := w.WriteGroup(n, moq.Frame{Timestamp: n}); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(0, 3)
	sub, err := b.Subscribe(moq.TrackKey{Name: "v"}, moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartFresh}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	expect := func(next func() (moq.GroupReader, bool), want ...uint64) {
		t.Helper()
		for _, n := range want {
			if r, ok := next(); !ok || r.Sequence() != n {
				t.Fatalf("the next group is %d (%t), want %d", r.Sequence(), ok, n)
			}
		}
		if r, ok := next(); ok {
			t.Fatalf("group %d follows", r.Sequence())
		}
	}
	expect(sub.NextInTime, 3)
	write(4, 6)
	expect(sub.NextInTime, 4, 5, 6)
	write(7, 9)
	expect(sub.Next, 9)
}
