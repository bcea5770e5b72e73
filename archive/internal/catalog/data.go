package catalog

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// APIEvents returns the format of the track that has the events of the control API.
func APIEvents() store.Format {
	return dataFormat(catalog.DataTrack{Name: events.APITrack, EventType: events.EventType})
}

// dataFormat describes a data track by an entry of MSF, which the store keeps for any track.
func dataFormat(t catalog.DataTrack) store.Format {
	return store.Format{MSF: catalog.Encode(t.MSF(nil))}
}

// IsData reports whether a format is that of an event timeline or another data track. Those can be silent for any time.
func IsData(f store.Format) bool {
	if f.Kind != "" {
		return false
	}
	packaging := catalog.Get[string](catalog.Fields(f.MSF), "packaging")
	return packaging == catalog.EventTimeline || packaging == catalog.DataPackaging
}

// IsEventTimeline reports whether a format is that of an event timeline.
func IsEventTimeline(f store.Format) bool {
	return f.Kind == "" && catalog.Get[string](catalog.Fields(f.MSF), "packaging") == catalog.EventTimeline
}

// OnlyData reports whether there are no other tracks than data tracks.
func OnlyData(tracks map[string]store.Format) bool {
	for _, f := range tracks {
		if !IsData(f) {
			return false
		}
	}
	return true
}

// dataTracks returns the recorded data tracks, by name.
func (r Replay) dataTracks() (all []catalog.DataTrack) {
	for _, name := range slices.Sorted(maps.Keys(r.Data)) {
		eventType := catalog.Get[string](catalog.Fields(r.Data[name].MSF), "eventType")
		all = append(all, catalog.DataTrack{Name: name, EventType: eventType})
	}
	return all
}

// listHangData adds the recorded data tracks to a hang catalog, each with the name of its timeline.
func (r Replay) listHangData(root catalog.Object) {
	listed := catalog.Object{}
	maps.Copy(listed, catalog.Fields(root[catalog.DataField]))
	delete(listed, events.APITrack)
	for _, t := range r.dataTracks() {
		entry := catalog.Fields(listed[t.Name])
		if entry == nil {
			entry = catalog.Fields(catalog.Encode(t))
		}
		entry["timeline"] = catalog.Encode(replay.Timeline(t.Name))
		listed[t.Name] = catalog.Encode(entry)
	}
	if delete(root, catalog.DataField); len(listed) > 0 {
		root[catalog.DataField] = catalog.Encode(listed)
	}
}

// withMSFData returns the entries of an MSF catalog with the recorded data tracks that they lack. Those depend on its
// media.
func (r Replay) withMSFData(entries []catalog.Object) []catalog.Object {
	nameOf := func(entry catalog.Object) string { return catalog.Get[string](entry, "name") }
	entries = slices.DeleteFunc(entries, func(entry catalog.Object) bool { return nameOf(entry) == events.APITrack })
	var media []string
	listed := make(map[string]bool)
	for _, entry := range entries {
		name := nameOf(entry)
		listed[name] = true
		if _, recorded := r.Tracks[name]; recorded {
			media = append(media, name)
		}
	}
	for _, t := range r.dataTracks() {
		if !listed[t.Name] {
			entries = append(entries, t.MSF(media))
		}
	}
	return entries
}
