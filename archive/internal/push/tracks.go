package push

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/media"
)

// track is a track of the broadcast that RTMP can carry, or audio that a transcoder can make such a track of.
type track struct {
	container.Track
	init       *cmaf.Init
	codec      codec
	transcoder feed.Source // that has the track; zero = the broadcast itself does
}

func (t *track) isTranscoded() bool { return t != nil && t.transcoder.Broadcast != nil }

func (t *track) isOpus() bool { return t != nil && t.codec.fourCC == "Opus" }

// needsAAC reports whether the track is sent only as a transcoder's AAC.
func (t *track) needsAAC() bool { return t != nil && transcoded.Required(t.Codec) }

// wantsAAC reports whether a transcoder's AAC is sent in place of the track, if there is any.
func (t *track) wantsAAC() bool { return t.isOpus() || t.needsAAC() }

func (t *track) time(units int64) time.Duration {
	return (&media.Track{Timescale: t.init.Timescale}).Time(units)
}

// The places of the two kinds of track.
const video, audio = 0, 1

// choice is the video and the audio to send; nil = none.
type choice [2]*track

// choose prefers H.264 and AAC, which every server takes, and then the largest video and the first audio. skipped says why tracks
// cannot be sent, if a kind is missing.
func choose(l feed.Listing) (chosen choice, skipped []error) {
	skipped = slices.Clone(l.Skipped)
	for _, listed := range l.Tracks {
		t := &track{Track: listed, init: listed.Parsed}
		var err error
		if t.codec, err = codecOf(t); err != nil && !t.needsAAC() {
			skipped = append(skipped, fmt.Errorf("track %q: %w", t.Name, err))
		} else if best := chosen[t.kind()]; best == nil || t.beats(best) {
			chosen[t.kind()] = t
		}
	}
	if chosen[video] != nil && chosen[audio] != nil {
		return chosen, nil
	}
	return chosen, skipped
}

func (t *track) kind() int {
	if t.init.Video {
		return video
	}
	return audio
}

func (t *track) beats(o *track) bool {
	if t.needsAAC() != o.needsAAC() {
		return o.needsAAC()
	}
	if usual := t.codec.fourCC == ""; usual != (o.codec.fourCC == "") {
		return usual
	}
	return t.Width*t.Height > o.Width*o.Height
}

// same reports whether two tracks, which can be nil, are one.
func (t *track) same(o *track) bool {
	return t == o || t != nil && o != nil && t.Name == o.Name && t.transcoder == o.transcoder && bytes.Equal(t.Init, o.Init)
}

// fits reports whether the tracks can go on in a connection that began with others. Servers take new parameter sets, but expect
// the kinds, codecs, profiles and sizes of the start.
func (c choice) fits(first choice) bool {
	return slices.EqualFunc(c[:], first[:], func(t, o *track) bool {
		return t == nil || o != nil && t.codec.fourCC == o.codec.fourCC && t.profile() == o.profile() &&
			t.Width == o.Width && t.Height == o.Height && t.SampleRate == o.SampleRate && t.Channels == o.Channels
	})
}

// profile returns the part of the codec's name that says its profile (RFC 6381, section 3.3).
func (t *track) profile() string {
	_, rest, _ := strings.Cut(strings.ToLower(t.Codec), ".")
	if t.init.Video {
		return rest[:min(2, len(rest))]
	}
	return rest
}
