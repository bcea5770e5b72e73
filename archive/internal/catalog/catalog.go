// Package catalog turns a publisher's catalogs into the formats of the store, and writes the catalogs of a replay. It passes on
// all fields as they are.
package catalog

import (
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
)

// The kinds of tracks that have a timeline.
const Video, Audio = catalog.Video, catalog.Audio

// Run returns the id of the run that the catalogs name; "" = none that is valid.
func Run(c store.Catalogs) string { return catalog.Documents(c).Run() }

// Tracks returns the tracks of this broadcast that the catalogs name.
func Tracks(c store.Catalogs) map[string]store.Format {
	tracks := make(map[string]store.Format)
	for _, name := range catalog.Documents(c).References() {
		tracks[name] = store.Format{}
	}
	for _, e := range catalog.Documents(c).Entries() {
		tracks[e.Name] = store.Format{Kind: e.Kind, Hang: e.Hang, MSF: e.MSF}
	}
	for _, t := range catalog.Documents(c).DataTracks() {
		if !IsData(tracks[t.Name]) {
			tracks[t.Name] = dataFormat(t)
		}
	}
	delete(tracks, events.APITrack) // the name is the archive's
	return tracks
}

// Rendition describes a recorded track.
func Rendition(name string, f store.Format) catalog.Rendition {
	return catalog.Entry{Name: name, Kind: f.Kind, Hang: f.Hang, MSF: f.MSF}.Rendition()
}

// SameDecoder reports whether one decoder plays both formats, by a catalog that has both.
func SameDecoder(a, b store.Format) bool {
	if a.Hang == nil || b.Hang == nil {
		if a.Hang, b.Hang = nil, nil; a.MSF == nil || b.MSF == nil {
			return true
		}
	}
	return Rendition("", a).SameDecoder(Rendition("", b))
}
