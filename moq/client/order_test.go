package client

import (
	"fmt"
	"testing"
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
