package moq

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMissedSubgroupCanBeOutdated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		b := NewBroadcast(NewCache(1<<20), nil)
		w, err := b.Create("video", TrackInfo{MaxAge: time.Second, Timescale: 1})
		check(err)
		sub, err := b.Subscribe(TrackKey{Name: "video"}, SubscribeOptions{MaxAge: time.Second, Objects: true}, nil)
		check(err)
		defer sub.Close()
		write := func(sequence uint64) GroupReader {
			g, err := w.Subgroup(sequence, Subgroup{EndsGroup: true}, bubbleClock{})
			check(err)
			check(g.BeginObject(10*sequence, 0, Object{}))
			check(g.Close())
			r, _ := sub.Next()
			return r
		}
		first := write(0)
		sub.Miss(&first, ErrExpired)
		missed, ok := sub.NextMissed()
		if !ok {
			t.Fatal("nothing is missed")
		}
		write(1)
		write(2)
		if !sub.Outdated(&missed) {
			t.Error("a missed subgroup far behind the live edge is not outdated")
		}
	})
}

// The writer can give up a group and finish between a reader's Next and its End.
func TestLossBeforeTheEndIsCollected(t *testing.T) {
	for name, lose := range map[string]func(*testing.T, *TrackWriter){
		"left out": func(_ *testing.T, w *TrackWriter) { w.OmitGroup(7, ErrCancelled) },
		"left open": func(t *testing.T, w *TrackWriter) {
			if _, err := w.Group(7); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := NewBroadcast(NewCache(1<<20), nil)
			w, err := b.Create("video", DefaultTrackInfo)
			if err != nil {
				t.Fatal(err)
			}
			sub, err := b.Subscribe(w.Key(), SubscribeOptions{ReportGroups: true}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer sub.Close()
			lose(t, w)
			w.Finish()
			if _, _, complete, err := sub.End(); !complete || err != nil {
				t.Fatalf("End() = %t, %v, want a complete track", complete, err)
			}
			missed, ok := sub.NextMissed()
			if !ok || missed.Sequence() != 7 || !errors.Is(missed.Err(), ErrCancelled) {
				t.Fatal("the track is complete, and group 7 is not missed")
			}
			if _, _, _, err := sub.End(); err != nil || sub.HasMissed() {
				t.Errorf("a second End() = %v, or finds the loss again", err)
			}
		})
	}
}

// Catalogs have a maximum age of 0, and the Rust library gives up a catalog whose newest known group is reset.
func TestReplacedGroupIsNoLossWithoutAMaxAge(t *testing.T) {
	b := NewBroadcast(NewCache(1<<20), nil)
	w, err := b.Create("catalog", TrackInfo{Timescale: 1})
	if err != nil {
		t.Fatal(err)
	}
	sub, err := b.Subscribe(w.Key(), SubscribeOptions{MaxAge: time.Minute, ReportGroups: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	for version := range uint64(3) {
		if err := w.WriteGroup(version, Frame{Timestamp: 100 * version}); err != nil {
			t.Fatal(err)
		}
	}
	w.OmitGroup(3, ErrCancelled)
	for r, ok := sub.Next(); ok; r, ok = sub.Next() {
		sub.Miss(&r, ErrExpired)
	}
	var missed []uint64
	for r, ok := sub.NextMissed(); ok; r, ok = sub.NextMissed() {
		missed = append(missed, r.Sequence())
	}
	if !slices.Equal(missed, []uint64{3}) {
		t.Errorf("the reader misses the groups %d, want only the one that has failed", missed)
	}
}
