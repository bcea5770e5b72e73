package catalog

import (
	"maps"
	"slices"
)

const (
	// DataField is the field of the hang catalog that lists data tracks, by name.
	DataField = "dataTracks"
	// EventTimeline is the packaging of an event timeline in MSF (draft-ietf-moq-msf-01, section 8.2).
	EventTimeline = "eventtimeline"
	// DataPackaging is the packaging of a plain data track in MSF, which has no name for one.
	DataPackaging = "data"
	// MaxDataTracks bounds the data tracks that are read of a broadcast.
	MaxDataTracks = 32
)

// DataTrack is an event timeline, or a track of messages whose times are the timestamps of their frames.
type DataTrack struct {
	Name      string `json:"-"`
	EventType string `json:"eventType,omitempty"` // "" = no event timeline
}

// DataTracks returns the data tracks of both catalogs: those of hang by name, and then the others of MSF in their
// order. Those beyond MaxDataTracks, and the names of catalogs and renditions, are left out.
func (d Documents) DataTracks() (all []DataTrack) {
	taken := map[string]bool{"": true, HangTrack: true, MSFTrack: true}
	entries := d.Entries()
	for _, e := range entries {
		taken[e.Name] = taken[e.Name] || e.Kind != ""
	}
	add := func(name string, fields Object) {
		if !taken[name] && len(all) < MaxDataTracks {
			taken[name] = true
			all = append(all, DataTrack{name, Get[string](fields, "eventType")})
		}
	}
	listed := Fields(Fields(d.Hang)[DataField])
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		if fields := Fields(listed[name]); fields != nil {
			add(name, fields)
		}
	}
	for _, e := range entries {
		fields := Fields(e.MSF)
		if packaging := Get[string](fields, "packaging"); packaging == EventTimeline || packaging == DataPackaging {
			add(e.Name, fields)
		}
	}
	return all
}

// HangData returns the value of DataField that lists tracks; nil for none.
func HangData(tracks []DataTrack) map[string]DataTrack {
	if len(tracks) == 0 {
		return nil
	}
	field := make(map[string]DataTrack)
	for _, t := range tracks {
		field[t.Name] = t
	}
	return field
}

// MSF returns the entry of a data track for the MSF catalog. depends names the tracks whose time it shares.
func (t DataTrack) MSF(depends []string) Object {
	entry := Object{"name": Encode(t.Name), "packaging": Encode(DataPackaging), "isLive": Encode(true)}
	entry["depends"] = Encode(append([]string{}, depends...))
	if t.EventType != "" {
		entry["packaging"], entry["eventType"] = Encode(EventTimeline), Encode(t.EventType)
		entry["mimeType"] = Encode("application/json")
	}
	return entry
}
