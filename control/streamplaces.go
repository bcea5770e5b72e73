package control

import (
	"cmp"

	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// streamPlaces says where streams are watched and published, by their ids. It is nil in a round that plans no trees.
type streamPlaces map[string]*planning.Sighting

func (p streamPlaces) addViewer(stream string, nodes []string) {
	if p == nil {
		return
	}
	if p[stream] == nil {
		p[stream] = new(planning.Sighting)
	}
	p[stream].AddViewer(nodes)
}

// offerPlaces adds the publishers of the watched streams, and hands all to the planner. rates has the bitrates by token, and
// bitrates by stream.
func (s *streamWatcher) offerPlaces(places streamPlaces, rates, bitrates map[string]int64) {
	senders, highest := s.rates.Senders(rates), make(map[string]int64)
	for id, t := range s.publishers {
		stream := cmp.Or(t.Stream, store.StreamOfToken(id))
		sighting := places[stream]
		if sighting == nil {
			continue
		}
		sighting.Route, sighting.Bitrate = s.route(stream), bitrates[stream]
		sighting.Publishers = append(sighting.Publishers, s.tracker.Places(id)...)
		if rates[id] > highest[stream] { // a standby encoder sends next to nothing
			sighting.Sender, highest[stream] = senders[id], rates[id]
		}
	}
	s.planning.Offer(places)
}
