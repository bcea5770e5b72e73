package feed

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

// Without the edge, the first playlist of a broadcast waits until its time is up.
func TestEdgeOfAGroupThatArrivesBeforeItsFirstFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var init seekablebuffer.Buffer
		audio := &fmp4.InitTrack{ID: 1, TimeScale: 1000, Codec: &codecs.Opus{ChannelCount: 2}}
		if err := (&fmp4.Init{Tracks: []*fmp4.InitTrack{audio}}).Marshal(&init); err != nil {
			t.Fatal(err)
		}
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		w, err := b.Create("audio", moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		g, err := w.Group(3)
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Millisecond, func() {
			samples := []cmaf.Sample{{DTS: 6000, PTS: 6000, Duration: 20, Payload: []byte{1}}}
			if err := g.WriteFrame(moq.Frame{Payload: cmaf.AppendFragment(nil, 1, 1, samples)}); err != nil {
				t.Error(err)
			}
		})
		edge, err := Source{Broadcast: b}.Edge(t.Context(), hlsindex.Track{Name: "audio", Init: init.Bytes()})
		if err != nil || edge != 6*time.Second {
			t.Errorf("the edge is at %v, with the error %v", edge, err)
		}
	})
}
