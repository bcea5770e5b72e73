package feed

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testorder"
)

func TestLateResentAndMissingGroups(t *testing.T) {
	testorder.Run(t, testorder.User{Fetches: true, Read: func(t *testing.T, track *testorder.Track) (last error) {
		media, err := Source{Broadcast: track.Broadcast}.Subscribe(t.Context(), track.Name)
		if err != nil {
			t.Fatal(err)
		}
		defer media.Close()
		first, _ := media.First(t.Context(), 0)
		for f, err := range media.AllFrames(t.Context(), track.Init, first, 0) {
			if last = err; err != nil {
				track.Lost(f.Group, f.Group)
			} else {
				track.Got(f.Media[0].Payload)
			}
		}
		if media.Finished() {
			return nil
		}
		return last
	}})
}
