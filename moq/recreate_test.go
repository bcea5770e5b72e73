package moq

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestCreateAgain: the name of a finished track can be used again. Existing readers get the old
// track to its end, later ones the new one.
func TestCreateAgain(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	info := TrackInfo{MaxAge: time.Hour, Timescale: 90_000}
	before := subscribe(t, b, SubscribeOptions{MaxAge: time.Hour})
	one(t, w, 0, 0)
	one(t, w, 1, 1000)
	if _, err := b.Create("video", info); !errors.Is(err, ErrDuplicate) {
		t.Errorf("while the track lives: %v, want ErrDuplicate", err)
	}
	w.Finish()
	again, err := b.Create("video", info)
	if err != nil {
		t.Fatal(err)
	}
	one(t, again, 0, 0)
	if diff := cmp.Diff([]uint64{0, 1}, served(before)); diff != "" {
		t.Errorf("who was there before (-want +got):\n%s", diff)
	}
	if end, _, complete, err := before.End(); end != 2 || !complete || err != nil {
		t.Errorf("End() = %d, complete %v, %v, want 2, clean", end, complete, err)
	}
	after := subscribe(t, b, SubscribeOptions{MaxAge: time.Hour})
	if diff := cmp.Diff([]uint64{0}, served(after)); diff != "" {
		t.Errorf("who comes after (-want +got):\n%s", diff)
	}
	if got, err := after.Track().Info(t.Context()); err != nil || got != info {
		t.Errorf("Info() = %+v, %v, want %+v", got, err, info)
	}
	b.cache.Advance(time.Unix(1, 0))
	b.cache.Advance(time.Unix(1, 0).Add(CacheExpiry))
	if n := b.cache.Stats().Groups; n != 1 {
		t.Errorf("%d groups are kept, want the newest of the new track", n)
	}
}
