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
	var announced []string
	stop := b.WatchTracks(func(key moq.TrackKey) { announced = append(announced, key.Name) })
	create("audio")
	stop()
	create("later")
	if want := []string{"video", "audio"}; !slices.Equal(announced, want) {
		t.Errorf("told of %q, want %q", announced, want)
	}
}

// A track of a remote publisher is reported when that has answered.
func TestWatchSourcedTracks(t *testing.T) {
	source := new(answering)
	b := moq.NewBroadcast(moq.NewCache(0), source)
	var announced []string
	defer b.WatchTracks(func(key moq.TrackKey) { announced = append(announced, key.Name) })()
	track, err := b.Hold(moq.TrackKey{Name: "video"})
	if err != nil {
		t.Fatal(err)
	}
	defer track.Drop()
	if len(announced) > 0 {
		t.Errorf("told of %q before there was an answer", announced)
	}
	source.w.SetInfo(moq.DefaultTrackInfo)
	if want := []string{"video"}; !slices.Equal(announced, want) {
		t.Errorf("told of %q, want %q", announced, want)
	}
}

// answering records the track that was requested.
type answering struct{ w *moq.TrackWriter }

func (s *answering) Open(w *moq.TrackWriter) { s.w = w }

func (s *answering) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }
