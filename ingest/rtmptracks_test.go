package ingest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// trackCounts is a sink that notes how many tracks each list has.
type trackCounts []int

func (c *trackCounts) Tracks(all []*media.Track) error {
	*c = append(*c, len(all))
	return nil
}

func (*trackCounts) Sample(*media.Track, media.Sample) error { return nil }

// When ffmpeg copies AAC from MPEG-TS, its first sequence header is empty. A broadcast that began without the audio would cost
// its restreams a second connection.
func TestVideoWaitsForAnnouncedAudio(t *testing.T) {
	var lists trackCounts
	in := newRTMPTracks(&lists)
	err := errors.Join(
		in.takeVideo(0, flvPacket{codec: "avc1", config: true, data: []byte(avcC)}),
		in.takeAudio(0, flvPacket{codec: "mp4a", config: true}),
		in.takeVideo(0, flvPacket{codec: "avc1", data: []byte(idr(1))}),
		in.takeAudio(59*time.Millisecond, flvPacket{codec: "mp4a", config: true, data: []byte{0x11, 0x88}}),
		in.takeAudio(59*time.Millisecond, flvPacket{codec: "mp4a", data: []byte{1}}),
	)
	if err != nil || !slices.Equal(lists, []int{2}) {
		t.Errorf("lists of %v tracks, %v; want one with both", lists, err)
	}
}
