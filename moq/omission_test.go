package moq

import (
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
