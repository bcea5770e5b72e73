package client

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testorder"
	"github.com/moqmesh/moqmesh/moq"
)

func TestLateResentAndMissingGroups(t *testing.T) {
	for _, how := range []ReadOptions{{}, {Fetch: true}, {Unordered: true}, {Unordered: true, Fetch: true}} {
		read := func(t *testing.T, track *testorder.Track) error {
			how.OnGap = func(g Gap) { track.Lost(g.First, g.Last) }
			key, opts := moq.TrackKey{Name: track.Name}, moq.SubscribeOptions{MaxAge: time.Minute}
			for f, err := range how.Frames(t.Context(), track.Broadcast, key, opts) {
				if err != nil {
					return err
				}
				track.Got(f.Payload)
			}
			return nil
		}
		t.Run(fmt.Sprintf("fetch %t, unordered %t", how.Fetch, how.Unordered), func(t *testing.T) {
			testorder.Run(t, testorder.User{Fetches: how.Fetch, Unordered: how.Unordered, Read: read})
		})
	}
}

// The frames of a follower carry the gap of a lost group, and none for declared numbers.
func TestFollowerPassesUnusedNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := moq.NewOrigin(1, moq.NewCache(0))
		b := moq.NewBroadcast(origin.Cache(), nil)
		w, err := b.Create("chat", moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		origin.Publish("room", b)
		for _, group := range []uint64{0, 1000, 2000, 4000, 5000} {
			w.SkipGroups(group+1, group+999)
			if err := w.WriteGroup(group, moq.Frame{Timestamp: group}); err != nil {
				t.Fatal(err)
			}
		}
		w.SkipGroups(3001, 3999)
		w.Finish()
		f := Follower{Origin: origin, Name: "room"}
		if _, _, _, err := f.Find(t.Context()); err != nil {
			t.Fatal(err)
		}
		var got []string
		for frame, err := range f.Frames(t.Context(), "chat", moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{Kind: moq.StartFresh}}) {
			got = append(got, fmt.Sprint(frame.Group, frame.Gap != nil, err))
		}
		if want := []string{"0 false <nil>", "1000 false <nil>", "2000 false <nil>", "4000 true <nil>", "5000 false <nil>"}; !slices.Equal(got, want) {
			t.Errorf("the groups, whether they have a gap, and the errors are %q, want %q", got, want)
		}
	})
}
