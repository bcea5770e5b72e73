package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// Replay is what the catalogs of a replay say.
type Replay struct {
	Run      string
	Ended    bool
	Catalogs store.Catalogs          // the publisher's newest
	Tracks   map[string]Track        // all audio and video that the recording has
	Data     map[string]store.Format // and all its data tracks
	HasAAC   bool                    // it has a transcoder's AAC of some of its audio
}

// Track is a recorded track of audio or video.
type Track struct {
	store.Format
	Start, End time.Duration // timestamps
	Ended      bool
	Earlier    []EarlierFormat // the oldest first
}

// EarlierFormat is one that a track had under the same name.
type EarlierFormat struct {
	store.Format
	End      time.Duration // the timestamp at which the next format begins
	EndGroup uint64        // the first group of that format
}

// maxEarlierBytes bounds the earlier formats in a catalog, which has to stay below catalog.MaxSize. Its tracks share that equally.
const maxEarlierBytes = 512 << 10

// earlierEntry is an EarlierFormat in a catalog.
type earlierEntry struct {
	Rendition json.RawMessage `json:"rendition,omitempty"`
	End       int64           `json:"endMs"`
	EndGroup  uint64          `json:"endGroup"`
}

// earlierEntries lists formats in about so many bytes. If they need more, the oldest become one entry without a rendition.
func earlierEntries(formats []EarlierFormat, room int) (entries []earlierEntry) {
	const overhead = 64
	for _, f := range slices.Backward(formats) {
		e := earlierEntry{End: f.End.Milliseconds(), EndGroup: f.EndGroup}
		if room -= len(f.Hang) + overhead; room >= 0 {
			e.Rendition = f.Hang
		}
		if entries = append(entries, e); room < 0 {
			break
		}
	}
	slices.Reverse(entries)
	return entries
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
		Earlier   []earlierEntry  `json:"earlier,omitempty"`
	}
	tracks := make(map[string]entry)
	for name, t := range r.Tracks {
		e := entry{Kind: t.Kind, Timeline: replay.Timeline(name), Rendition: t.Format.Hang, Start: t.Start.Milliseconds()}
		if t.Ended {
			e.End = new(t.End.Milliseconds())
		}
		e.Earlier = earlierEntries(t.Earlier, maxEarlierBytes/len(r.Tracks))
		tracks[name] = e
	}
	root := catalog.Object{}
	maps.Copy(root, catalog.Fields(r.Catalogs.Hang))
	r.listHangData(root)
	root["run"] = catalog.Encode(r.Run)
	section := map[string]any{"run": r.Run, "ended": r.Ended, "tracks": tracks}
	if r.HasAAC {
		section["aac"] = true
	}
	root["replay"] = catalog.Encode(section)
	return catalog.Encode(root)
}

// MSF returns the publisher's MSF catalog with a media timeline for each track; nil = the publisher has none. Once the run has
// ended it describes a recording: MSF wants "isLive" false and "trackDuration" then.
func (r Replay) MSF() []byte {
	root := catalog.Fields(r.Catalogs.MSF)
	if root == nil {
		return nil
	}
	entries := r.withMSFData(root.List("tracks"))
	var timelines []catalog.Object
	for _, entry := range entries {
		name := catalog.Get[string](entry, "name")
		t, recorded := r.Tracks[name]
		if entry["isLive"] = catalog.Encode(!r.Ended); r.Ended {
			delete(entry, "targetLatency") // MSF forbids it for a track that is not live
		}
		if !recorded {
			continue
		}
		if r.Ended {
			entry["trackDuration"] = catalog.Encode((t.End - t.Start).Milliseconds())
		}
		timelines = append(timelines, catalog.Object{
			"name": catalog.Encode(replay.Timeline(name)), "packaging": catalog.Encode("mediatimeline"), "mimeType": catalog.Encode("application/json"),
			"isLive": catalog.Encode(!r.Ended), "depends": catalog.Encode([]string{name}),
		})
	}
	root["run"], root["tracks"] = catalog.Encode(r.Run), catalog.Encode(append(append([]catalog.Object{}, entries...), timelines...))
	delete(root, "isComplete")
	return catalog.Encode(root)
}
