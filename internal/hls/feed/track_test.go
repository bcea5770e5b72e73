package feed

import (
	"errors"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
)

// A track whose relay is gone says nothing about which groups exist.
func TestFramesOfATrackThatHasFailed(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := b.Create("video", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	track, err := Source{Broadcast: b}.Hold("video")
	if err != nil {
		t.Fatal(err)
	}
	defer track.Close()
	w.Abort(moq.ErrClosed)
	for _, err = range track.Frames(t.Context(), nil, 7, 0) {
		break
	}
	if !errors.Is(err, moq.ErrClosed) {
		t.Errorf("error %v, want %v", err, moq.ErrClosed)
	}
}
