package bench

import (
	"bytes"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/media"
)

func TestEncoderDescribesItsTracks(t *testing.T) {
	var file bytes.Buffer
	if err := writeInit(&file); err != nil {
		t.Fatal(err)
	}
	for i, m := range mediaTracks { // tracks are listed with their first samples
		file.Write(cmaf.AppendFragment(nil, 1, uint32(i+1), []cmaf.Sample{m.sample(0, time.Now())}))
	}
	var got listedTracks
	if err := media.Read(&file, &got); err != nil {
		t.Fatal(err)
	}
	if len(got) != 2 || got[0].Codec != "avc1.64001f" || got[0].Height != 360 || got[1].Codec != "opus" || got[1].Channels != 2 {
		t.Errorf("a publisher finds the tracks %+v, want H.264 and stereo Opus", got)
	}
}

type listedTracks []*media.Track

func (l *listedTracks) Tracks(all []*media.Track) error {
	*l = all
	return nil
}

func (*listedTracks) Sample(*media.Track, media.Sample) error { return nil }
