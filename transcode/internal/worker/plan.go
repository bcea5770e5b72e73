package worker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
)

const (
	maxAudioTracks = 8
	channelBitrate = 64_000 // of AAC
)

// plan says how a rendition is made.
type plan struct {
	origin transcoded.Origin
	from   container.Track
	output ffmpeg.Output
}

func (p plan) same(o plan) bool {
	return p.origin == o.origin && p.output == o.output && p.from.SameDecoder(o.from.Rendition)
}

// planFor returns the renditions for a version of the source's catalog, and why it leaves tracks out. They are the steps below
// the source's smallest video, and AAC for each track of Opus.
func planFor(l feed.Listing, steps ladder.Ladder) (plans []plan, skipped error) {
	reasons := slices.Clone(l.Skipped)
	add := func(name string, from container.Track, output ffmpeg.Output) {
		plans = append(plans, plan{transcoded.Origin{Name: name, From: from.Name, Run: l.Run()}, from, output})
	}
	var video []container.Track
	for _, t := range l.Tracks {
		switch {
		case t.Video:
			if err := encode.CheckVideo(t); err != nil {
				reasons = append(reasons, fmt.Errorf("track %q: %w", t.Name, err))
			} else {
				video = append(video, t)
			}
		case t.Parsed.Format() != "Opus":
		case len(plans) == maxAudioTracks:
			reasons = append(reasons, fmt.Errorf("track %q: more than %d tracks of Opus", t.Name, maxAudioTracks))
		default:
			_, channels := t.Parsed.Audio()
			channels = min(max(channels, 1), 2)
			add(audioName(len(plans)), t, ffmpeg.Output{Bitrate: channels * channelBitrate, Channels: channels})
		}
	}
	if video != nil {
		from := slices.MinFunc(video, func(a, b container.Track) int { return cmp.Compare(pixels(a), pixels(b)) })
		for _, rung := range steps.Below(sourceOf(l, from)) {
			add(rung.Name(), from, ffmpeg.Output{Bitrate: rung.Bitrate, Width: rung.Width, Height: rung.Height})
		}
	}
	return plans, errors.Join(reasons...)
}

func audioName(index int) string {
	if index == 0 {
		return "aac"
	}
	return "aac" + strconv.Itoa(index+1)
}

func pixels(t container.Track) int {
	width, height := t.Parsed.Size()
	return width * height
}

func sourceOf(l feed.Listing, t container.Track) ladder.Source {
	fields := fieldsOf(l, t)
	number := func(hang, msf string) float64 {
		return cmp.Or(catalog.Get[float64](fields, hang), catalog.Get[float64](fields, msf))
	}
	s := ladder.Source{Bitrate: catalog.Get[int](fields, "bitrate")}
	s.Width, s.Height = t.Parsed.Size()
	if width, height := number("displayAspectWidth", "displayWidth"), number("displayAspectHeight", "displayHeight"); width > 0 && height > 0 {
		s.Aspect = width / height
	}
	return s
}

// fieldsOf returns what the source's catalog says about a track.
func fieldsOf(l feed.Listing, t container.Track) catalog.Object {
	for _, e := range l.Entries() {
		if e.Name == t.Key && e.Hang != nil {
			return catalog.Fields(e.Hang)
		} else if e.Name == t.Key {
			return catalog.Fields(e.MSF)
		}
	}
	return nil
}
