package feed

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/moq"
)

func TestListingsFollowUpdates(t *testing.T) {
	for track, frames := range map[string][]moq.Frame{
		catalog.HangTrack: {
			{Payload: []byte(`{"audio":{"renditions":{"a":{"codec":"opus","numberOfChannels":2}}}}`)},
			{Payload: []byte(`{"video":{"renditions":{"without frames":{"codec":"avc3"}}}}`)},
		},
		catalog.MSFTrack: {
			{Payload: []byte(`{"tracks":[{"name":"a","role":"audio","packaging":"loc","codec":"opus","channelConfig":"2"}]}`)},
			{Payload: []byte(`{"deltaUpdate":true,"addTracks":[{"name":"v","role":"video","packaging":"locmaf"}]}`)},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := moq.NewBroadcast(moq.NewCache(0), nil)
			w, err := b.Create(track, moq.DefaultTrackInfo)
			if err != nil || w.WriteGroup(0, frames...) != nil {
				t.Fatal("no catalog", err)
			}
			time.AfterFunc(time.Minute, func() { w.Finish() })
			var got []int
			err = Source{Broadcast: b}.Listings(t.Context(), func(l Listing) error {
				got = append(got, len(l.Tracks), len(l.Skipped))
				return nil
			})
			if want := []int{1, 0, 1, 1}; err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: tracks and skipped ones %v, %v; want %v", track, got, err, want)
			}
		})
	}
}

func TestUpdatesOfALargeCatalogArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, patch := moq.NewBroadcast(moq.NewCache(0), nil), moq.Frame{Payload: []byte("{}")}
		w, err := b.Create(catalog.HangTrack, moq.DefaultTrackInfo)
		if err != nil || w.WriteGroup(0, moq.Frame{Payload: []byte(`{"a":"` + strings.Repeat("x", 200_000) + `"}`)}, patch, patch, patch) != nil {
			t.Fatal("no catalog", err)
		}
		time.AfterFunc(time.Millisecond, w.Finish)
		began := time.Now()
		err = Source{Broadcast: b}.Listings(t.Context(), func(Listing) error { return nil })
		if took := time.Since(began); err != nil || took < 500*time.Millisecond {
			t.Errorf("three updates took %v: %v", took, err)
		}
	})
}
