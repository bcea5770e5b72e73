package encode

import (
	"errors"
	"io"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/test/testorder"
)

func TestLateResentAndMissingGroups(t *testing.T) {
	testorder.Run(t, testorder.User{Read: func(t *testing.T, track *testorder.Track) error {
		from := container.Track{Parsed: track.Init}
		from.Name, from.Video = track.Name, track.Init.Video
		s, err := openSource(track.Broadcast, from, 0, track.Warned)
		if err != nil {
			t.Fatal(err)
		}
		defer s.frames.Close()
		for {
			sample, err := s.next(t.Context())
			if errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			track.Got(sample.Payload)
		}
	}})
}
