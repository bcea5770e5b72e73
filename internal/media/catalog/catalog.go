// Package catalog reads the catalogs of a broadcast, hang and MSF, for every output.
//
// [Apply] follows the frames of a catalog's track. [Documents] lists the tracks, and [Entry.Rendition] describes one in the same
// terms for both formats. A field of the wrong type counts as absent.
package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/replay"
)

// The tracks that hold the catalogs.
const HangTrack, MSFTrack = "catalog.json", "catalog"

// The kinds of media.
const Video, Audio = "video", "audio"

// Documents are the catalogs of a broadcast; nil = it lacks that one.
type Documents struct{ Hang, MSF json.RawMessage }

// Entry is what the catalogs say about a track. It needs nothing else of them.
type Entry struct {
	Key       string // in the catalog; "" = the same as Name
	Name      string // of the track
	Kind      string // Video, Audio, or "" for other tracks
	Hang, MSF json.RawMessage
}

// Run returns the id of the run that the catalogs name; "" = none that is valid.
func (d Documents) Run() string {
	for _, doc := range [][]byte{d.Hang, d.MSF} {
		if id := Get[string](Fields(doc), "run"); replay.ValidRun(id) {
			return id
		}
	}
	return ""
}

// IsReplay reports whether an archive has written the catalogs.
func (d Documents) IsReplay() bool { return Fields(d.Hang)["replay"] != nil }

// Entries returns the tracks of this broadcast: hang's renditions by section, and then the others of MSF in their order.
func (d Documents) Entries() (all []Entry) {
	places := make(map[string]int)
	entry := func(name string) *Entry {
		if _, ok := places[name]; !ok {
			places[name], all = len(all), append(all, Entry{Key: name, Name: name})
		}
		return &all[places[name]]
	}
	root := Fields(d.Hang)
	for _, section := range slices.Sorted(maps.Keys(root)) {
		for _, e := range hangEntries(root, section) {
			if !e.external() {
				*entry(e.Name) = e
			}
		}
	}
	root = Fields(d.MSF)
	inits, room := initData(root), MaxSize // many tracks can refer to the same data
	for _, fields := range root.List("tracks") {
		if data := inits[Get[string](fields, "initRef")]; data != nil && len(data) <= room {
			fields["initData"], room = data, room-len(data)
		}
		if name := Get[string](fields, "name"); name != "" {
			e := entry(name)
			e.Kind, e.MSF = cmp.Or(e.Kind, msfKind(fields)), Encode(fields)
		}
	}
	return all
}

// initData returns the inline data of an MSF catalog, by id.
func initData(root Object) Object {
	all := Object{}
	for _, o := range root.List("initDataList") {
		if id := Get[string](o, "id"); id != "" && cmp.Or(Get[string](o, "type"), "inline") == "inline" {
			all[id] = o["data"]
		}
	}
	return all
}

// References returns the tracks that fields called "track" name in the hang catalog, such as that of an HLS index.
func (d Documents) References() []string { return references(nil, Fields(d.Hang), maxDepth) }

func references(names []string, o Object, depth int) []string {
	if tooNew(o) || Get[string](o, "broadcast") != "" {
		return names
	}
	if name := Get[string](o, "track"); name != "" {
		names = append(names, name)
	}
	for _, value := range o {
		if depth > 0 && bytes.HasPrefix(value, []byte("{")) {
			names = references(names, Fields(value), depth-1)
		}
	}
	return names
}

func kind(role string) string {
	if role == Video || role == Audio {
		return role
	}
	return ""
}

func msfKind(entry Object) string {
	switch {
	case entry["role"] != nil:
		return kind(Get[string](entry, "role"))
	case entry["width"] != nil:
		return Video
	case entry["samplerate"] != nil:
		return Audio
	}
	return ""
}

// Renditions returns the video and then the audio that can be chosen, each in the order of Entries. The first audio is the default.
func (d Documents) Renditions() (all []Rendition) {
	entries, isReplay := d.Entries(), d.IsReplay()
	for _, kind := range []string{Video, Audio} {
		ofKind := slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Kind != kind })
		all = append(all, selectable(ofKind, isReplay)...)
	}
	return all
}

// External returns the video and then the audio that the hang catalog has in other broadcasts. Entries leaves them out.
func (d Documents) External() (all []Rendition) {
	root := Fields(d.Hang)
	for _, kind := range []string{Video, Audio} {
		external := slices.DeleteFunc(hangEntries(root, kind), func(e Entry) bool { return !e.external() })
		all = append(all, selectable(external, false)...)
	}
	return all
}
