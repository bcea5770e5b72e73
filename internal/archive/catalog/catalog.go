// Package catalog reads which tracks a publisher's catalogs name, and writes the catalogs of a replay.
//
// It knows the few fields that it needs of hang and MSF, and passes all others on as they are.
package catalog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// MaxSize bounds a catalog, in bytes.
const MaxSize = 1 << 20

// The kinds of tracks that have a timeline.
const (
	Video = "video"
	Audio = "audio"
)

// object is a JSON object whose values stay as they were written.
type object map[string]json.RawMessage

// get decodes a field; one that is missing or has another type gives the zero value.
func get[T any](o object, key string) (value T) {
	if json.Unmarshal(o[key], &value) != nil {
		return *new(T)
	}
	return value
}

func parse(doc []byte) (o object) {
	_ = json.Unmarshal(doc, &o) // anything else is an object without fields
	return o
}

func encode(v any) json.RawMessage {
	doc, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("catalog: %v", err)) // v holds only JSON that was parsed before
	}
	return doc
}

// Apply returns a catalog after a frame of its track. The first frame of a group is a whole document, later ones are merge
// patches (RFC 7396).
func Apply(doc []byte, index int, frame []byte) (json.RawMessage, error) {
	if len(frame) > MaxSize {
		return nil, fmt.Errorf("it has %d bytes, and at most %d are read", len(frame), MaxSize)
	}
	if parse(frame) == nil {
		return nil, errors.New("it is not a JSON object")
	}
	if index == 0 {
		return encode(json.RawMessage(frame)), nil // compact, as a manifest stores it
	}
	if doc = merge(doc, frame, maxDepth); len(doc) > MaxSize {
		return nil, fmt.Errorf("it has grown beyond %d bytes", MaxSize)
	}
	return doc, nil
}

// maxDepth is how deep into a catalog we look. Each level parses its content again.
const maxDepth = 8

func merge(target, patch json.RawMessage, depth int) json.RawMessage {
	changes := parse(patch)
	if changes == nil || depth == 0 {
		return patch
	}
	merged := object{}
	maps.Copy(merged, parse(target))
	for key, change := range changes {
		if string(change) == "null" {
			delete(merged, key)
		} else {
			merged[key] = merge(merged[key], change, depth-1)
		}
	}
	return encode(merged)
}

// Run returns the id of the run that the catalogs name; "" = none that is valid.
func Run(c store.Catalogs) string {
	for _, doc := range [][]byte{c.Hang, c.MSF} {
		if id := get[string](parse(doc), "run"); replay.ValidRun(id) {
			return id
		}
	}
	return ""
}

// Tracks returns the tracks of this broadcast that the catalogs name.
func Tracks(c store.Catalogs) map[string]store.Format {
	tracks := make(map[string]store.Format)
	root := parse(c.Hang)
	references(root, maxDepth, tracks)
	for _, section := range slices.Sorted(maps.Keys(root)) {
		for name, rendition := range get[object](parse(root[section]), "renditions") {
			if get[string](parse(rendition), "broadcast") == "" {
				tracks[name] = store.Format{Kind: kind(section), Hang: rendition}
			}
		}
	}
	for _, entry := range get[[]json.RawMessage](parse(c.MSF), "tracks") {
		fields := parse(entry)
		name := get[string](fields, "name")
		if name == "" {
			continue
		}
		f := tracks[name]
		if f.MSF = entry; f.Kind == "" {
			f.Kind = msfKind(fields)
		}
		tracks[name] = f
	}
	return tracks
}

// references adds the tracks that fields called "track" name, such as that of an HLS index.
func references(o object, depth int, tracks map[string]store.Format) {
	if name := get[string](o, "track"); name != "" {
		tracks[name] = store.Format{}
	}
	for _, value := range o {
		if depth > 0 && bytes.HasPrefix(value, []byte("{")) {
			references(parse(value), depth-1, tracks)
		}
	}
}

func kind(role string) string {
	if role == Video || role == Audio {
		return role
	}
	return ""
}

func msfKind(entry object) string {
	switch {
	case entry["role"] != nil:
		return kind(get[string](entry, "role"))
	case entry["width"] != nil:
		return Video
	case entry["samplerate"] != nil:
		return Audio
	}
	return ""
}

// SameDecoder reports whether one decoder plays both formats. Fields such as the bitrate do not matter.
func SameDecoder(a, b store.Format) bool {
	same := func(a, b []byte, keys ...string) bool {
		x, y := parse(a), parse(b)
		return x == nil || y == nil || !slices.ContainsFunc(keys, func(key string) bool { return !bytes.Equal(x[key], y[key]) })
	}
	return same(a.Hang, b.Hang, "codec", "description", "container") && same(a.MSF, b.MSF, "codec", "packaging", "initData")
}

// Init returns the init segment of a track in CMAF; nil = it has another container.
func Init(f store.Format) []byte {
	if container := get[object](parse(f.Hang), "container"); get[string](container, "kind") == "cmaf" {
		return get[[]byte](container, "init")
	}
	if entry := parse(f.MSF); get[string](entry, "packaging") == "cmaf" {
		return get[[]byte](entry, "initData")
	}
	return nil
}
