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

const maxAudioTracks = 8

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
// the source's smallest video, and H.264 or AAC for what not every browser plays.
func planFor(l feed.Listing, steps ladder.Ladder, program ffmpeg.Program) (plans []plan, skipped error) {
	reasons := slices.Clone(l.Skipped)
	var video []container.Track
	for _, t := range l.Tracks {
		var err error
		switch {
		case t.Video && program.NoToneMap && encode.HDR(t) != "":
			err = errors.New("HDR needs an ffmpeg with the filter zscale")
		case t.Video:
			if err = encode.CheckVideo(t); err == nil {
				video = append(video, t)
			}
		case playsEverywhere(t):
		case len(plans) == maxAudioTracks:
			err = fmt.Errorf("more than %d tracks of audio need AAC", maxAudioTracks)
		default:
			if err = encode.CheckAudio(t); err == nil {
				plans = append(plans, audioPlan(l, t, len(plans)))
			}
		}
		if err != nil {
			reasons = append(reasons, fmt.Errorf("track %q: %w", t.Name, err))
		}
	}
	return append(plans, videoPlans(l, video, steps)...), errors.Join(reasons...)
}

// playsEverywhere reports whether all browsers play a track: it is AAC, MP3, or H.264 of 8 bits in 4:2:0 and SDR.
func playsEverywhere(t container.Track) bool {
	const baseline, main, high = 66, 77, 100 // profile_idc (H.264, annex A)
	if !t.Video {
		return t.Parsed.Format() == "mp4a" || t.Parsed.Format() == ".mp3"
	}
	avcC := t.Parsed.EntryBox("avcC")
	return len(avcC) > 1 && slices.Contains([]byte{baseline, main, high}, avcC[1]) && encode.HDR(t) == ""
}

func audioPlan(l feed.Listing, from container.Track, index int) plan {
	_, channels := from.Parsed.Audio()
	channels = transcoded.AACChannels(channels)
	origin := transcoded.Origin{Name: audioName(index), From: from.Name, Run: l.Run()}
	return plan{origin, from, ffmpeg.Output{Bitrate: channels * transcoded.AACChannelBitrate, Channels: channels}}
}

// videoPlans returns the steps below the smallest track. If none plays everywhere, the fallbacks of the largest fill in the rest.
func videoPlans(l feed.Listing, video []container.Track, steps ladder.Ladder) (plans []plan) {
	if video == nil {
		return nil
	}
	add := func(from container.Track, rungs []ladder.Rung, fallback bool) {
		for _, rung := range rungs {
			if !slices.ContainsFunc(plans, func(p plan) bool { return p.origin.Name == rung.Name() }) {
				origin := transcoded.Origin{Name: rung.Name(), From: from.Name, Run: l.Run(), Fallback: fallback}
				output := ffmpeg.Output{Bitrate: rung.Bitrate, Width: rung.Width, Height: rung.Height, ToneMap: encode.HDR(from)}
				plans = append(plans, plan{origin, from, output})
			}
		}
	}
	bySize := func(a, b container.Track) int { return cmp.Compare(pixels(a), pixels(b)) }
	smallest, largest := slices.MinFunc(video, bySize), slices.MaxFunc(video, bySize)
	add(smallest, steps.Below(sourceOf(l, smallest)), false)
	if !slices.ContainsFunc(video, playsEverywhere) {
		add(largest, steps.Fallbacks(sourceOf(l, largest)), true)
	}
	return plans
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
	s := ladder.Source{Bitrate: catalog.Get[int](fieldsOf(l, t), "bitrate"), Aspect: l.DisplayAspect(t.Key)}
	s.Width, s.Height = t.Parsed.Size()
	return s
}

// fieldsOf returns what the source's catalog says about a track.
func fieldsOf(l feed.Listing, t container.Track) catalog.Object {
	for _, e := range l.Entries() {
		if e.Key == t.Key && e.Hang != nil {
			return catalog.Fields(e.Hang)
		} else if e.Key == t.Key {
			return catalog.Fields(e.MSF)
		}
	}
	return nil
}
