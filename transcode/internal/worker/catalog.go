package worker

import (
	"encoding/hex"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

type object = map[string]any

// catalogOf returns the hang catalog with those renditions that have a track.
func catalogOf(source feed.Listing, renditions []*rendition) []byte {
	video, audio := object{}, object{}
	for _, r := range renditions {
		t := r.track
		if t == nil {
			continue
		}
		entry := inherit(fieldsOf(source, r.plan.from), "framerate", "jitter", "lang", "language", "accessibility")
		entry["codec"], entry["description"] = t.Codec, hex.EncodeToString(t.Description)
		entry["container"] = object{"kind": catalog.CMAF, "init": t.Init}
		entry["bitrate"], entry["transcoded"] = r.plan.output.Bitrate, r.plan.origin
		if t.Video {
			entry["codedWidth"], entry["codedHeight"], video[t.Name] = t.Width, t.Height, entry
		} else {
			entry["sampleRate"], entry["numberOfChannels"], audio[t.Name] = t.SampleRate, t.Channels, entry
		}
	}
	theirs := catalog.Fields(source.Hang)
	root := inherit(theirs, "clock", "sync")
	for kind, entries := range map[string]object{catalog.Video: video, catalog.Audio: audio} {
		if len(entries) > 0 {
			section := inherit(catalog.Fields(theirs[kind]), "rotation", "flip")
			section["renditions"], root[kind] = entries, section
		}
	}
	return catalog.Encode(root)
}

// inherit copies fields of the source's catalog that hold for the renditions too. Valid ones are short.
func inherit(from catalog.Object, keys ...string) object {
	const maxField = 1024
	fields := object{}
	for _, key := range keys {
		if value := from[key]; value != nil && len(value) <= maxField {
			fields[key] = value
		}
	}
	return fields
}
