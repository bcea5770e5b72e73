package moq

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func timedTrack(t *testing.T) *TrackWriter {
	t.Helper()
	w, err := NewBroadcast(NewCache(0), nil).Create("video", TrackInfo{MaxAge: time.Minute, Timescale: 1000, NumberedByTime: true})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestTimedTrackRefusesOtherTimestamps(t *testing.T) {
	for name, timestamps := range map[string][]uint64{"another start": {11}, "going back": {10, 12, 11}, "too late": {10, 1 << 61}} {
		var frames []Frame
		for _, at := range timestamps {
			frames = append(frames, Frame{Timestamp: at})
		}
		if err := timedTrack(t).WriteGroup(10, frames...); !errors.Is(err, ErrTimestamp) {
			t.Errorf("%s: %v", name, err)
		}
	}
	g, err := timedTrack(t).Group(10)
	if err != nil || !errors.Is(g.CloseAt(9), ErrTimestamp) {
		t.Errorf("a group ends before it starts: %v", err)
	}
}

func TestHolding(t *testing.T) {
	w := timedTrack(t)
	w.SkipGroups(0, 99)
	for start, end := range map[uint64]uint64{100: 150, 200: 0, 300: 0, 500: 0} {
		g, err := w.Group(start)
		if err = errors.Join(err, g.WriteFrame(Frame{Timestamp: start}), g.WriteFrame(Frame{Timestamp: start + 20})); end > 0 {
			err = errors.Join(err, g.CloseAt(end))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	w.SkipGroups(150, 199)
	w.SkipGroups(201, 299)
	for _, tt := range []struct {
		at, start uint64
		sure      bool
	}{{5, 5, true}, {100, 100, true}, {149, 100, true}, {150, 150, true}, {299, 200, true}, {320, 300, true}, {400, 400, false}, {521, 521, false}} {
		if start, sure := w.Track().Holding(tt.at); start != tt.start || sure != tt.sure {
			t.Errorf("Holding(%d) = %d, %v, want %d, %v", tt.at, start, sure, tt.start, tt.sure)
		}
	}
}

// A relay asks for the newest group with an age of 0. Its next update can both raise that and name an earlier start.
func TestUpdateOfAgeAndStart(t *testing.T) {
	b, w := newTestTrack(t, time.Minute)
	for sequence := range uint64(4) {
		one(t, w, sequence, 1000*sequence)
	}
	s := subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartFresh}})
	got := served(s)
	s.Update(SubscribeOptions{MaxAge: time.Minute, Start: Start{Kind: StartAt, Group: 1}})
	if got = append(got, served(s)...); !slices.Equal(got, []uint64{3, 1, 2}) {
		t.Errorf("got the groups %v", got)
	}
}
