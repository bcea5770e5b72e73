package push

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/media"
)

// track is a track of the broadcast that RTMP can carry.
type track struct {
	rendition
	name    string
	segment []byte
	init    *cmaf.Init
	codec   codec
}

// rendition is what a hang catalog says about a track.
type rendition struct {
	Codec       string  `json:"codec"`
	Description string  `json:"description"` // in hex
	Width       int     `json:"codedWidth"`
	Height      int     `json:"codedHeight"`
	FrameRate   float64 `json:"framerate"`
	SampleRate  int     `json:"sampleRate"`
	Channels    int     `json:"numberOfChannels"`
}

func (t *track) time(units int64) time.Duration {
	return (&media.Track{Timescale: t.init.Timescale}).Time(units)
}

func newTrack(name string, f store.Format) (t *track, err error) {
	t = &track{name: name, segment: catalog.Init(f)}
	if t.segment == nil {
		return nil, errors.New("only the container cmaf is restreamed")
	}
	if t.init, err = cmaf.ParseInit(t.segment); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(f.Hang, &t.rendition); err != nil {
		return nil, err
	}
	t.codec, err = codecOf(t)
	return t, err
}

// choose returns the video and the audio of a hang catalog to send, in that order: H.264 and AAC if they are there, which every
// server takes, and the largest picture. skipped says why a kind is missing.
func choose(doc []byte) (chosen []*track, skipped []error) {
	formats := catalog.Tracks(store.Catalogs{Hang: doc})
	for _, kind := range []string{catalog.Video, catalog.Audio} {
		var best *track
		var failed []error
		for _, name := range slices.Sorted(maps.Keys(formats)) {
			if formats[name].Kind != kind {
				continue
			}
			if t, err := newTrack(name, formats[name]); err != nil {
				failed = append(failed, fmt.Errorf("track %q: %w", name, err))
			} else if best == nil || t.beats(best) {
				best = t
			}
		}
		if best != nil {
			chosen = append(chosen, best)
		} else {
			skipped = append(skipped, failed...)
		}
	}
	return chosen, skipped
}

func (t *track) beats(o *track) bool {
	if usual := t.codec.fourCC == ""; usual != (o.codec.fourCC == "") {
		return usual
	}
	return t.Width*t.Height > o.Width*o.Height
}

func sameTracks(a, b []*track) bool {
	return slices.EqualFunc(a, b, func(a, b *track) bool { return a.name == b.name && bytes.Equal(a.segment, b.segment) })
}
