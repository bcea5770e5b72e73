package recorder

import (
	"log/slog"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/test/testorder"
)

func TestLateResentAndMissingGroups(t *testing.T) {
	testorder.Run(t, testorder.User{Fetches: true, Unordered: true, Read: recordAndReplay})
}

// recordAndReplay records a track, and tells it what the store has then.
func recordAndReplay(t *testing.T, track *testorder.Track) error {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	opts := store.Options{Log: slog.New(slog.DiscardHandler), Sync: func(*os.File) error { return nil }}
	s, err := store.Open(t.Context(), t.TempDir(), opts)
	check(err)
	defer func() { check(s.Close()) }()
	run, err := s.Begin("cam", "run1")
	check(err)
	limit := fetchLimit{own: newFetchSlots(maxBroadcastFetches), shared: newFetchSlots(maxTotalFetches)}
	c := trackCopy{broadcast: track.Broadcast, run: run, limit: limit, name: track.Name, heard: func() {}}
	failure := c.copy(t.Context())
	recorded := run.Track(track.Name)
	groups, err := recorded.Groups(t.Context(), store.Query{})
	check(err)
	for _, g := range groups {
		for f, err := range recorded.Stored(t.Context(), g.Number) {
			if err == nil { // a group that was cut ends with an error
				track.Got(f.Payload)
			}
		}
	}
	for _, gap := range recorded.Gaps() {
		track.Lost(gap.From, gap.To)
	}
	return failure
}
