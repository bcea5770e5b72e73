package push

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/media"
)

// track is a track of the broadcast that RTMP can carry.
type track struct {
	*media.Track
	name  string
	init  *cmaf.Init
	codec codec
}

// describer takes the description of the track in an init segment.
type describer struct{ track *media.Track }

func (d *describer) Tracks(all []*media.Track) error {
	if len(all) > 0 {
		d.track = all[0]
	}
	return nil
}

func (*describer) Sample(*media.Track, media.Sample) error { return nil }

func newTrack(name string, segment []byte) (t *track, err error) {
	t = &track{name: name}
	if t.init, err = cmaf.ParseInit(segment); err != nil {
		return nil, err
	}
	var d describer
	if err := media.Read(bytes.NewReader(segment), &d); d.track == nil {
		return nil, fmt.Errorf("its format is unknown: %w", err)
	}
	t.Track = d.track
	t.codec, err = codecOf(t)
	return t, err
}

// choose returns the video and the audio to send, in that order: H.264 and AAC if they are there, which every server takes, and
// the largest picture. skipped says why a kind is missing.
func choose(inits map[string][]byte) (chosen []*track, skipped []error) {
	var video, audio *track
	var failed []error
	usual := func(t *track) bool { return strings.HasPrefix(t.Codec, "avc") || strings.HasPrefix(t.Codec, "mp4a") }
	for _, name := range slices.Sorted(maps.Keys(inits)) {
		t, err := newTrack(name, inits[name])
		if err != nil {
			failed = append(failed, fmt.Errorf("track %q: %w", name, err))
			continue
		}
		best := &audio
		if t.Video {
			best = &video
		}
		if b := *best; b == nil || usual(t) && !usual(b) || usual(t) == usual(b) && t.Width*t.Height > b.Width*b.Height {
			*best = t
		}
	}
	if video == nil || audio == nil {
		skipped = failed
	}
	return slices.DeleteFunc([]*track{video, audio}, func(t *track) bool { return t == nil }), skipped
}

func sameTracks(a, b []*track) bool {
	return slices.EqualFunc(a, b, func(a, b *track) bool { return a.name == b.name && bytes.Equal(a.Init, b.Init) })
}
