package moq

import (
	"context"
	"errors"
	"testing"
)

// overtaken is a track from the publishers at two relays. At the first, a newcomer has been announced while the feed
// from there was still running.
func overtaken(t *testing.T) (track *Track, first, second *fakeSource) {
	first, second = new(fakeSource), new(fakeSource)
	b := NewBroadcast(NewCache(0), first)
	publish := func(serial uint64) {
		b.share([]publisher{
			{source: first, relay: 1, tracks: map[string]uint64{"v": serial}},
			{source: second, relay: 2, tracks: map[string]uint64{"v": 5}},
		})
	}
	publish(10)
	track, err := b.Hold(TrackKey{Name: "v"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(track.Drop)
	publish(20)
	return track, first, second
}

// The end of a feed waits for its last streams, so the announcement of the next publisher can overtake it.
func TestPublisherThatOvertakesAnEndIsAsked(t *testing.T) {
	for name, end := range map[string]func(*TrackWriter){
		"finished": (*TrackWriter).Finish,
		"refused":  func(w *TrackWriter) { w.Abort(ErrNotFound) },
	} {
		t.Run(name, func(t *testing.T) {
			_, first, second := overtaken(t)
			end(first.opened[0])
			if len(first.opened) != 2 {
				t.Fatalf("the relay of the newcomer is asked %d times, want 2", len(first.opened))
			}
			end(first.opened[1])
			if len(first.opened) != 2 || len(second.opened) != 1 {
				t.Errorf("the relays are asked %d and %d times, want 2 and 1", len(first.opened), len(second.opened))
			}
		})
	}
}

// If the feed had covered the newcomer after all, the refusal of the second request does not hide how it has ended.
func TestEndOutlastsTheSecondRequest(t *testing.T) {
	for _, want := range []error{nil, ErrGoingAway} {
		track, first, _ := overtaken(t)
		if err := first.opened[0].SetInfo(DefaultTrackInfo); err != nil {
			t.Fatal(err)
		}
		if want == nil {
			first.opened[0].Finish()
		} else {
			first.opened[0].Abort(want)
		}
		first.opened[len(first.opened)-1].Abort(ErrNotFound)
		now, cancel := context.WithCancel(t.Context())
		cancel()
		if left, reason := track.AwaitDeparture(now, 1); !left || !errors.Is(reason, want) {
			t.Errorf("the publishers have left: %t, with %v, want %v", left, reason, want)
		}
	}
}
