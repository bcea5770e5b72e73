package fleet

import (
	"maps"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// How often the round trip between two origins without a link is probed, and how often if the last probe had no answer.
const (
	probeEvery      = time.Hour
	probeRetryEvery = time.Minute
)

// measurement is the latest round trip between two origins.
type measurement struct {
	value time.Duration // 0 = there has been no answer
	due   time.Time     // when to probe again
}

// RoundTrip returns the round trip between two regions that the file states; 0 = none.
func (f *File) RoundTrip(a, b string) time.Duration { return time.Duration(f.roundTrips[pair(a, b)]) }

// noteRoundTrip records a measurement in milliseconds; 0 = there was no answer, and the last value stays.
func (s *topology) noteRoundTrip(now time.Time, a, b *node, ms float64) {
	ends := pair(a.ID, b.ID)
	m := measurement{s.roundTrips[ends].value, now.Add(probeRetryEvery)}
	if ms > 0 {
		m = measurement{time.Duration(min(ms, maxDelayMs) * float64(time.Millisecond)), now.Add(probeEvery)}
	}
	s.roundTrips[ends] = m
}

// takeProbes records the results in the heartbeat of an origin.
func (s *topology) takeProbes(now time.Time, n *node, b heartbeat.Beat) {
	for url, ms := range b.RoundTrips {
		if to := s.at(url); to != nil && !apitypes.IsPortProbe(url) && to != n && n.role == Origin && to.role == Origin {
			s.noteRoundTrip(now, n, to, ms)
		}
	}
}

// forgetRoundTrips drops the measurements of relays that are no origins any more.
func (s *topology) forgetRoundTrips() {
	gone := func(id string) bool { return s.nodes[id] == nil || s.nodes[id].role != Origin }
	maps.DeleteFunc(s.roundTrips, func(ends [2]string, _ measurement) bool { return gone(ends[0]) || gone(ends[1]) })
}

// Probes returns the URLs that the agent of a relay should probe now.
func (s *State) Probes(now time.Time, id string) []string {
	n := s.nodes[id]
	if n == nil {
		return nil
	}
	urls := append(s.roundTripProbes(now, n), s.portProbes(now, n)...)
	return urls[:min(len(urls), apitypes.MaxProbes)]
}

// roundTripProbes returns the URLs of the origins whose round trip a relay should measure now. Of two origins the one farther
// from home does that, so a joined relay that is closed to the relays of the file still gets measured.
func (s *State) roundTripProbes(now time.Time, n *node) (urls []string) {
	if !s.file.CheapestTrees || n.role != Origin || !n.beat.RelayTrees {
		return nil
	}
	for _, to := range s.origins[:n.rank] {
		due := !now.Before(s.roundTrips[pair(n.ID, to.ID)].due)
		if due && !to.lost && s.file.RoundTrip(n.region.ID, to.region.ID) == 0 && len(urls) < apitypes.MaxProbes {
			urls = append(urls, to.URL)
		}
	}
	return urls
}
