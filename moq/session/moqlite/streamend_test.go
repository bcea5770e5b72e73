package moqlite_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// The transport keeps a stream until it has been read to its end or stopped. The FIN need not come with the track's info.
func TestInfoStreamWithoutFINIsStopped(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		s := relay.subscribe(t, moq.SubscribeOptions{})
		info, _ := accept(t, peer)
		if _, err := info.Write(lite.TrackInfo{Timescale: 1000}.Append(nil, v)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if _, err := info.Write([]byte{0}); err == nil {
			t.Error("the stream is still open")
		}
		if err := s.Track().Err(); err != nil {
			t.Errorf("the track has ended: %v", err)
		}
	})
}
