package moq_test

import (
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
)

// WatchTracks reports the existing tracks of a broadcast and later ones, as soon as their publisher
// has sent their info.
func TestWatchTracks(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	create := func(name string) *moq.TrackWriter {
		t.Helper()
		w, err := b.Create(name, moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	create("over").Finish()
	create("lost").Abort(moq.ErrCancelled)
	create("video")
	var told []string
	stop := b.WatchTracks(func(key moq.TrackKey) { told = append(told, key.Name) })
	create("audio")
	stop()
	create("later")
	if want := []string{"video", "audio"}; !slices.Equal(told, want) {
		t.Errorf("told of %q, want %q", told, want)
	}
}

// A track of a remote publisher is reported when that has answered.
func TestWatchSourcedTracks(t *testing.T) {
	source := new(answering)
	b := moq.NewBroadcast(moq.NewCache(0), source)
	var told []string
	defer b.WatchTracks(func(key moq.TrackKey) { told = append(told, key.Name) })()
	track, err := b.Hold(moq.TrackKey{Name: "video"})
	if err != nil {
		t.Fatal(err)
	}
	defer track.Drop()
	if len(told) > 0 {
		t.Errorf("told of %q before there was an answer", told)
	}
	source.w.SetInfo(moq.DefaultTrackInfo)
	if want := []string{"video"}; !slices.Equal(told, want) {
		t.Errorf("told of %q, want %q", told, want)
	}
}

// answering records the track that was requested.
type answering struct{ w *moq.TrackWriter }

func (s *answering) Open(w *moq.TrackWriter) { s.w = w }

func (s *answering) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }
