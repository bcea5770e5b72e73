package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// Replay is what the catalogs of a replay say.
type Replay struct {
	Run      string
	Ended    bool
	Catalogs store.Catalogs   // the publisher's newest
	Tracks   map[string]Track // all audio and video that the recording has
}

// Track is a recorded track of audio or video.
type Track struct {
	store.Format
	Start, End time.Duration // timestamps
	Ended      bool
}

// Hang returns the publisher's hang catalog with the section "replay". Unlike the renditions, that also has the tracks that
// others have replaced.
func (r Replay) Hang() []byte {
	type entry struct {
		Kind      string          `json:"kind"`
		Timeline  string          `json:"timeline"`
		Rendition json.RawMessage `json:"rendition,omitempty"`
		Start     int64           `json:"startMs"`
		End       *int64          `json:"endMs,omitempty"`
	}
	tracks := make(map[string]entry)
	for name, t := range r.Tracks {
		e := entry{Kind: t.Kind, Timeline: replay.Timeline(name), Rendition: t.Format.Hang, Start: t.Start.Milliseconds()}
		if t.Ended {
			e.End = new(t.End.Milliseconds())
		}
		tracks[name] = e
	}
	root := object{}
	maps.Copy(root, parse(r.Catalogs.Hang))
	root["run"] = encode(r.Run)
	root["replay"] = encode(map[string]any{"run": r.Run, "ended": r.Ended, "tracks": tracks})
	return encode(root)
}

// MSF returns the publisher's MSF catalog with a media timeline for each track; nil = the publisher has none. Once the run has
// ended it describes a recording: MSF wants "isLive" false and "trackDuration" then.
func (r Replay) MSF() []byte {
	root := parse(r.Catalogs.MSF)
	if root == nil {
		return nil
	}
	entries := slices.DeleteFunc(get[[]object](root, "tracks"), func(entry object) bool { return entry == nil })
	var timelines []object
	for _, entry := range entries {
		name := get[string](entry, "name")
		t, recorded := r.Tracks[name]
		if entry["isLive"] = encode(!r.Ended); r.Ended {
			delete(entry, "targetLatency") // MSF forbids it for a track that is not live
		}
		if !recorded {
			continue
		}
		if r.Ended {
			entry["trackDuration"] = encode((t.End - t.Start).Milliseconds())
		}
		timelines = append(timelines, object{
			"name": encode(replay.Timeline(name)), "packaging": encode("mediatimeline"), "mimeType": encode("application/json"),
			"isLive": encode(!r.Ended), "depends": encode([]string{name}),
		})
	}
	root["run"], root["tracks"] = encode(r.Run), encode(append(append([]object{}, entries...), timelines...))
	delete(root, "isComplete")
	return encode(root)
}
