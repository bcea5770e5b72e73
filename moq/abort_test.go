package moq

import (
	"errors"
	"sync"
	"testing"
)

// A publisher's session withdraws its namespace while it aborts the track. Readers get the publisher's reason.
func TestAbortBesideAWithdrawal(t *testing.T) {
	for range 5000 {
		source := new(fakeSource)
		b := NewBroadcast(NewCache(0), source)
		track, err := b.Hold(TrackKey{Name: "v"})
		if err != nil {
			t.Fatal(err)
		}
		var aborting sync.WaitGroup
		aborting.Go(func() { source.opened[0].Abort(ErrMalformed) })
		for range 50 {
			b.detach()
		}
		aborting.Wait()
		if _, err := track.Info(t.Context()); !errors.Is(err, ErrMalformed) {
			t.Fatalf("the track ends with %v", err)
		}
	}
}
