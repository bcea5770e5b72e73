package relay

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

// A relay whose first viewer has asked for the newest group lacks the earlier ones, and passes fetches for them on.
func TestLateReaderFetchesWhatTheFirstViewerLeftOut(t *testing.T) {
	t.Parallel()
	const groups = 20
	hub := start(t)
	spoke := start(t, linkedBy(hub, "moqt", ""))
	w := dial(t, hub.url("moqt", "/")).publish(t, "cam", "video")
	for n := range uint64(groups) {
		write(t, w, n, "frame")
	}
	key, wanted := moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{NoEarlier: true}}
	viewer, err := dial(t, spoke.url("moqt", "/")).await(t, "cam").Subscribe(key, wanted, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer viewer.Close()
	reach(t, viewer, groups-1, "frame")

	wanted.Start, wanted.Relayed = moq.Start{Kind: moq.StartFresh}, true
	opts := ordered.Options{Policy: ordered.Policy{Unordered: true, Deadline: patience}, FetchEarlier: true}
	reader, err := ordered.Subscribe(dial(t, spoke.url("moqt", "/")).await(t, "cam"), key, wanted, opts)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	for got := make(map[uint64]bool); len(got) < groups; {
		item, err := reader.Next(bounded(t))
		if err != nil || item.Kind == ordered.IsGap {
			t.Fatalf("after the groups %v: %+v, %v", got, item.Gap, err)
		}
		got[item.Group] = true
	}
}
