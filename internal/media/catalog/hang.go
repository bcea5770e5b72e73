package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
)

// HangVersion is the newest draft of hang that is read. A catalog or an entry says in "version" which draft it needs.
const HangVersion = 5

func tooNew(o Object) bool { return Get[float64](o, "version") > HangVersion }

// hangEntries returns the renditions in a section of a hang catalog by ID, except those that need a later draft. Audio that the
// publisher prefers comes first.
func hangEntries(root Object, section string) (all []Entry) {
	if tooNew(root) {
		return nil
	}
	renditions := Fields(Fields(root[section])["renditions"])
	ranks := make(map[string]int64)
	for _, id := range slices.Sorted(maps.Keys(renditions)) {
		if o := Fields(renditions[id]); !tooNew(o) {
			all = append(all, Entry{Key: id, Name: cmp.Or(Get[string](o, "track"), id), Kind: kind(section), Hang: renditions[id]})
			if ranks[id] = int64(Get[int32](o, "preference")); isFalse(o, "autoselect") {
				ranks[id] = math.MinInt64
			}
		}
	}
	if section == Audio {
		slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(ranks[b.Key], ranks[a.Key]) })
	}
	return all
}

func isFalse(o Object, key string) bool { return string(o[key]) == "false" }

// external reports whether the entry's track is in another broadcast.
func (e Entry) external() bool { return Get[string](Fields(e.Hang), "broadcast") != "" }

// end returns when the entry's track ends, in seconds; infinite = it has not finished.
func (e Entry) end() float64 {
	o := Fields(e.Hang)
	if end := Get[*float64](o, "end"); end != nil {
		return *end / float64(cmp.Or(Get[uint32](o, "timescale"), 1000))
	}
	return math.Inf(1)
}

// endTogether is by how many seconds the ends of tracks differ that finish together.
const endTogether = 1

// selectable describes those entries of one kind that a reader may choose. hang goes on listing tracks that are disabled, and those
// that have finished before the others. A replay has the groups of a disabled track all the same.
func selectable(entries []Entry, isReplay bool) (all []Rendition) {
	latest := math.Inf(-1)
	for _, e := range entries {
		latest = max(latest, e.end())
	}
	for _, e := range entries {
		if e.end() >= latest-endTogether && (isReplay || !isFalse(Fields(e.Hang), "enabled")) {
			all = append(all, e.Rendition())
		}
	}
	return all
}

// TooNew returns an error if the hang catalog, or some of its video or audio, is left out because it needs a later draft.
func (d Documents) TooNew() error {
	root := Fields(d.Hang)
	if tooNew(root) {
		return fmt.Errorf("the catalog needs a later draft of hang than %d", HangVersion)
	}
	for _, section := range []string{Video, Audio} {
		renditions := Fields(Fields(root[section])["renditions"])
		for _, id := range slices.Sorted(maps.Keys(renditions)) {
			if tooNew(Fields(renditions[id])) {
				return fmt.Errorf("track %.80q needs a later draft of hang than %d", id, HangVersion)
			}
		}
	}
	return nil
}
