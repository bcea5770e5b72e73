package ingest

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/media"
)

// frameRateWindow is the media time over which a frame rate is measured. The first value comes after a second.
const frameRateWindow = 5 * time.Second

// frameRate measures a video track by its timestamps.
type frameRate struct {
	begun  bool
	since  time.Duration // the first timestamp of the window
	frames int           // after that one
	value  float64       // 0 = unknown
}

func (r *frameRate) add(dts time.Duration) {
	r.frames++
	switch span := dts - r.since; {
	case !r.begun || span < 0:
	case span >= frameRateWindow, r.value == 0 && span >= time.Second:
		r.value = math.Round(10*float64(r.frames)/span.Seconds()) / 10
	default:
		return
	}
	r.begun, r.since, r.frames = true, dts, 0
}

// trackFormat is a track that is listed.
type trackFormat struct {
	track *media.Track
	rate  frameRate
	keys  keyFrames
}

// formats describes the tracks that are listed.
func (m *meter) formats() []evidence.EncoderTrack {
	all := []evidence.EncoderTrack{}
	for _, f := range m.tracks {
		t := f.track
		if t.Video {
			all = append(all, evidence.EncoderTrack{Kind: "video", Codec: t.Codec, Width: t.Width, Height: t.Height, FrameRate: f.rate.value})
		} else {
			all = append(all, evidence.EncoderTrack{Kind: "audio", Codec: t.Codec, SampleRate: t.SampleRate, Channels: t.Channels})
		}
	}
	return all
}
