package planning

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// assumedMbps is the rate of a stream until it has been measured.
const assumedMbps = 1

// Sighting is what relays report about a stream.
type Sighting struct {
	Route      store.Route
	Bitrate    int64           // in bit/s; 0 = unknown
	Viewers    map[string]bool // the relays that have some
	Publishers []string        // the relays to which they are connected
	Sender     string          // the relay at which a publisher sends the media; "" = unknown
}

// AddViewer records the relays at which a viewer has sessions.
func (s *Sighting) AddViewer(relays []string) {
	if s.Viewers == nil {
		s.Viewers = make(map[string]bool)
	}
	for _, id := range relays {
		s.Viewers[id] = true
	}
}

// stream returns the input of the planner, or why the stream gets no tree.
func (s *Sighting) stream(v fleet.Survey) (_ treeplan.Stream, skipped string) {
	stream := treeplan.Stream{
		Path: s.Route.Scope + "/" + s.Route.Namespace, Source: s.source(v), Mbps: assumedMbps,
		Audience: v.Audience(slices.Collect(maps.Keys(s.Viewers))),
	}
	if s.Bitrate > 0 {
		stream.Mbps = float64(s.Bitrate) / 1e6
	}
	switch {
	case s.Route.Stream == "" || stream.Source == "":
		return stream, "it has no publisher"
	case s.Route.Protected:
		return stream, "it is protected, and keeps the two routes that it has without a plan"
	}
	return stream, ""
}

// source returns the region in which the stream enters the fleet; "" = none. A publisher is connected to several
// origins and sends to one. Until reports of its sessions show which, that is taken to be the one it was told to prefer.
func (s *Sighting) source(v fleet.Survey) string {
	preferred := []string{s.Sender}
	for _, r := range v.File.Regions {
		if r.ID == s.Route.Region && v.File.NearOrigins {
			preferred = append(preferred, r.Origin.ID)
		}
	}
	for _, relays := range [][]string{preferred, v.Entries, slices.Sorted(slices.Values(s.Publishers))} {
		for _, id := range relays {
			if slices.Contains(s.Publishers, id) && !v.Lost[id] {
				return v.File.RegionOf(id)
			}
		}
	}
	return ""
}
