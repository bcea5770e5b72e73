package hlsindex

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// CatalogTrack has the hang catalog of a broadcast.
const CatalogTrack = "catalog.json"

// MaxRenditions bounds the renditions of a run.
const MaxRenditions = 64

// Bounds of the target duration and of the part target.
const (
	MinTarget, MaxTarget = 2 * time.Second, 10 * time.Second
	MinPart, DefaultPart = 200 * time.Millisecond, 500 * time.Millisecond
)

// Field is the member "hls" of a rendition in a hang catalog. Its times are in ms.
type Field struct {
	Track    string `json:"track"`
	Duration int64  `json:"duration"` // the target duration

	// The draft does not have the other fields.

	Name     string `json:"name"` // of the rendition in URLs; it stays when a change of format replaces the media track
	Part     int64  `json:"part"`
	Shortest int64  `json:"shortest"` // a group that begins earlier in a segment does not end it
}

// Target is the target duration, which is whole seconds.
func (f Field) Target() time.Duration { return time.Duration(f.Duration) * time.Millisecond }

// PartTarget is the longest duration of a part.
func (f Field) PartTarget() time.Duration { return time.Duration(f.Part) * time.Millisecond }

func (f Field) valid() bool {
	return f.Track != "" && replay.ValidRun(f.Name) && // the same letters are safe in a URL
		f.Duration%1000 == 0 && f.Duration >= MinTarget.Milliseconds() && f.Duration <= MaxTarget.Milliseconds() &&
		f.Part >= MinPart.Milliseconds() && f.Part <= f.Duration && f.Shortest >= 0 && f.Shortest <= f.Duration
}

// Catalog is what HLS needs of a hang catalog.
type Catalog struct {
	Run        string      // "" = none
	Renditions []Rendition // those in CMAF: video, then audio, each by name
	// Others is the number of renditions in another container, or without a valid init segment.
	Others int
	// Ended and Starts are from the catalog of a replay: whether the run has ended, and where the recording of each track begins.
	Ended  bool
	Starts map[string]time.Duration
}

// Rendition is an entry of a catalog.
type Rendition struct {
	Track
	Key                     string // in the catalog
	Codec                   string
	Width, Height, Channels int
	FrameRate               float64
	HLS                     *Field // nil = none, or one without our fields
}

type renditionJSON struct {
	Track     string
	Codec     string
	Width     int `json:"codedWidth"`
	Height    int `json:"codedHeight"`
	Channels  int `json:"numberOfChannels"`
	FrameRate float64
	Container struct{ Kind, Init string }
	HLS       json.RawMessage
}

// maxMembers bounds the renditions of a catalog, and the tracks of a replay.
const maxMembers = 1 << 14

// boundedMap is a JSON object with at most maxMembers members. It is refused before more take memory.
type boundedMap[T any] map[string]T

func (m *boundedMap[T]) UnmarshalJSON(b []byte) error {
	in := json.NewDecoder(bytes.NewReader(b))
	if start, _ := in.Token(); start != nil && start != json.Delim('{') { // b is valid JSON
		return errors.New("want an object of tracks")
	}
	for *m = make(boundedMap[T]); in.More(); {
		if len(*m) == maxMembers {
			return fmt.Errorf("more than %d tracks", maxMembers)
		}
		key, _ := in.Token()
		var value T
		if err := in.Decode(&value); err != nil {
			return err
		}
		(*m)[fmt.Sprint(key)] = value
	}
	return nil
}

// ParseCatalog reads a hang catalog.
func ParseCatalog(b []byte) (Catalog, error) {
	var root struct {
		Run          string
		Video, Audio struct{ Renditions boundedMap[renditionJSON] }
		Replay       struct {
			Run    string
			Ended  bool
			Tracks boundedMap[struct{ StartMs float64 }]
		}
	}
	if err := json.Unmarshal(b, &root); err != nil {
		return Catalog{}, fmt.Errorf("read catalog: %w", err)
	}
	c := Catalog{Ended: root.Replay.Ended, Starts: make(map[string]time.Duration)}
	if run := cmp.Or(root.Replay.Run, root.Run); replay.ValidRun(run) {
		c.Run = run
	}
	for name, t := range root.Replay.Tracks {
		c.Starts[name] = time.Duration(min(max(t.StartMs, 0), 1000*maxSeconds)) * time.Millisecond
	}
	for kind, all := range []map[string]renditionJSON{root.Video.Renditions, root.Audio.Renditions} {
		for _, key := range slices.Sorted(maps.Keys(all)) {
			if r, ok := all[key].parse(key, kind == 0); ok && len(c.Renditions) < MaxRenditions {
				c.Renditions = append(c.Renditions, r)
			} else {
				c.Others++
			}
		}
	}
	return c, nil
}

func (j renditionJSON) parse(key string, video bool) (r Rendition, ok bool) {
	head, err := base64.StdEncoding.DecodeString(j.Container.Init)
	if err != nil || j.Container.Kind != "cmaf" || len(head) > maxInit {
		return r, false
	}
	init, err := cmaf.ParseInit(head)
	if err != nil {
		return r, false
	}
	r = Rendition{
		Track: Track{Name: cmp.Or(j.Track, key), Video: video, Timescale: init.Timescale, Init: head},
		Key:   key, Codec: j.Codec, Width: j.Width, Height: j.Height, Channels: j.Channels, FrameRate: j.FrameRate,
	}
	var f Field
	if json.Unmarshal(j.HLS, &f) == nil && f.valid() { // the draft: a field that cannot be read counts as absent
		r.HLS = &f
	}
	return r, true
}

// Indexed reports whether the catalog names a run and an index.
func (c Catalog) Indexed() bool {
	return c.Run != "" && slices.ContainsFunc(c.Renditions, func(r Rendition) bool { return r.HLS != nil })
}

// CheckTarget says what is wrong with a setting for the target duration.
func CheckTarget(d time.Duration) error {
	if d != 0 && (d < MinTarget || d > MaxTarget || d%time.Second != 0) {
		return fmt.Errorf("want whole seconds from %v to %v, or 0", MinTarget, MaxTarget)
	}
	return nil
}

// CheckPart says what is wrong with a setting for the part target.
func CheckPart(d time.Duration) error {
	if d != 0 && (d < MinPart || d > MinTarget) {
		return fmt.Errorf("want %v to %v", MinPart, MinTarget)
	}
	return nil
}
