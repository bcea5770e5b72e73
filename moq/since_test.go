package moq

import (
	"errors"
	"slices"
	"testing"
	"time"
)

// heldSource hands the writers of its tracks to the test.
type heldSource struct{ w *TrackWriter }

func (s *heldSource) Open(w *TrackWriter) { s.w = w }

func (*heldSource) Fetch(TrackKey, *GroupWriter, uint64, uint8) func() { return nil }

func TestReaderGetsOnlyWhatBeganSince(t *testing.T) {
	cache, source, key := NewCache(0), new(heldSource), TrackKey{Name: "video"}
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	pass := func(d time.Duration) {
		now = now.Add(d)
		cache.Advance(now)
	}
	pass(0)
	b := NewBroadcast(cache, source)
	subscribe := func(since time.Time) *Subscription {
		t.Helper()
		sub, err := b.Subscribe(key, SubscribeOptions{MaxAge: time.Minute, Start: Start{Kind: StartFresh}, Since: since}, nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = source.w.SetInfo(TrackInfo{MaxAge: time.Minute, Timescale: 1000}) // only the first counts
		return sub
	}
	write := func(sequences ...uint64) {
		t.Helper()
		for _, n := range sequences {
			if err := source.w.WriteGroup(n, Frame{Timestamp: 1000 * n, Payload: []byte("x")}); err != nil {
				t.Fatal(err)
			}
		}
	}
	expect := func(who string, sub *Subscription, want ...uint64) {
		t.Helper()
		var got []uint64
		for g, ok := sub.NextInTime(); ok; g, ok = sub.NextInTime() {
			got = append(got, g.Sequence())
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s gets %v, want %v", who, got, want)
		}
	}

	pass(10 * time.Second)
	opening := now
	pass(time.Second)
	first := subscribe(opening)
	if d, _ := source.w.Demand(); d.Start != (Start{NoEarlier: true}) {
		t.Errorf("the source is asked to start at %+v", d.Start)
	}
	write(1, 2) // from the source's cache
	expect("the first viewer", first)
	pass(openingBurst)
	write(3, 0, 5, 4)
	expect("the first viewer", first, 3, 5, 4)
	later, owner := subscribe(opening), subscribe(time.Time{})
	expect("a later viewer", later, 3, 5, 4)
	expect("a viewer with a ticket", owner, 1, 2, 3, 0, 5, 4)
	later.Update(SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt}})
	expect("a viewer who asks for more", later)
	if track := first.Track(); !track.Withholds(2, opening) || track.Withholds(3, opening) || track.Withholds(2, time.Time{}) {
		t.Error("want exactly the groups below 3 withheld, and only from the restricted")
	}

	for _, sub := range []*Subscription{first, later, owner} {
		sub.Close()
	}
	source.w.Release()
	again := subscribe(opening)
	write(6)
	expect("a viewer of the reopened track", again, 6)

	pass(publisherMemory)
	if b.Restriction(opening).IsZero() || !NewBroadcast(cache, source).Restriction(opening).IsZero() {
		t.Error("want the broadcast from before the opening restricted, and no later one")
	}
}

// A source answers late, and the date of its cached group follows that group.
func TestReaderWaitsForTheDateOfACachedGroup(t *testing.T) {
	opening := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	for began, want := range map[time.Duration]bool{-time.Second: false, time.Second: true} {
		cache, source := NewCache(0), new(heldSource)
		cache.Advance(opening.Add(-time.Hour))
		b := NewBroadcast(cache, source)
		cache.Advance(opening.Add(time.Hour))
		sub, err := b.Subscribe(TrackKey{Name: "scores"}, SubscribeOptions{Since: opening}, nil)
		if err != nil {
			t.Fatal(err)
		}
		source.w.AwaitStart(true)
		cache.Advance(opening.Add(time.Hour + 2*openingBurst))
		if err := errors.Join(source.w.SetInfo(DefaultTrackInfo), source.w.WriteGroup(7, Frame{Payload: []byte("x")})); err != nil {
			t.Fatal(err)
		}
		if _, got := sub.NextInTime(); got {
			t.Error("the reader gets a group without a date")
		}
		source.w.SetBegan(7, opening.Add(began))
		source.w.SetStart(7)
		if _, got := sub.NextInTime(); got != want {
			t.Errorf("the reader gets a group from %v after the opening: %t", began, got)
		}
	}
}

// All readers leave a track after a private group and a public one. Its source dates nothing, and sends from its cache again.
func TestGroupKeepsItsDateBetweenReaders(t *testing.T) {
	opening := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		released     bool // the relay has closed the track meanwhile
		pastAsked    bool // a reader with a ticket asks for the past, and leaves before it arrives
		resent, want uint64
	}{
		"the public group on an idle track":    {resent: 2, want: 2},
		"the public group on a reopened track": {released: true, resent: 2, want: 2},
		"the private group on an idle track":   {resent: 1},
		"the past that another has asked for":  {released: true, pastAsked: true, resent: 1},
	} {
		t.Run(name, func(t *testing.T) {
			cache, source := NewCache(0), new(heldSource)
			cache.Advance(opening.Add(-time.Hour))
			b := NewBroadcast(cache, source)
			subscribe := func(opts SubscribeOptions) *Subscription {
				sub, err := b.Subscribe(TrackKey{Name: "chat"}, opts, nil)
				if err != nil {
					t.Fatal(err)
				}
				return sub
			}
			send := func(n uint64) {
				if err := errors.Join(source.w.SetInfo(DefaultTrackInfo), source.w.WriteGroup(n, Frame{Payload: []byte("x")})); err != nil {
					t.Fatal(err)
				}
			}
			first := subscribe(SubscribeOptions{})
			send(1)
			cache.Advance(opening.Add(time.Second))
			send(2)
			first.Close()
			source.w.Idle()
			if tc.released {
				source.w.Release()
			}

			if tc.pastAsked {
				subscribe(SubscribeOptions{MaxAge: time.Minute, Start: Start{Kind: StartFresh}}).Close()
			}
			anonymous := subscribe(SubscribeOptions{Since: opening})
			send(tc.resent)
			var got uint64
			if g, ok := anonymous.NextInTime(); ok {
				got = g.Sequence()
			}
			if got != tc.want {
				t.Errorf("an anonymous reader gets group %d, want %d (0 = none)", got, tc.want)
			}
		})
	}
}
