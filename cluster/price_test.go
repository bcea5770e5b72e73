package cluster

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
)

// TestPriceIsOfWhatComesIn: a relay that pulls loses none of its acknowledgements, and has an old round trip.
func TestPriceIsOfWhatComesIn(t *testing.T) {
	s := session.Stats{RTT: 51 * time.Millisecond, PacketsSent: 400, PacketsReceived: 810, PacketsMissed: 190, CountsMissed: true}
	if got, want := incoming(s, 845*time.Millisecond), (peers.Sample{RTT: 845 * time.Millisecond, Sent: 1000, Lost: 190}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
