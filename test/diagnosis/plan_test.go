//go:build e2e && linux

package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

// streamRate is about what the film needs on a network, in bytes a second.
const streamRate = 50_000

// plan is all that is random about a case.
type plan struct {
	protocol   string // of the encoder: rtmp, srt or moq
	links      int    // between the relays on the route
	transcoded bool   // the viewer watches a transcoder's rendition
	reports    bool   // its player reports
	buffer     time.Duration
	networks   []netpath.Shape // the uplink, the links in their order, and the viewer's connection
	seed       uint64

	warmUp time.Duration
	fault  fault
}

// fault is what goes wrong in a case.
type fault struct {
	place  apitypes.Place // "" = nothing
	kind   string
	index  int // of the link or relay, from the origin
	length time.Duration
	amount float64 // from 0 for the mildest form of the kind to 1 for the worst
}

// kinds are the faults of each place.
var kinds = map[apitypes.Place][]string{
	apitypes.PlaceEncoder:    {"hang", "stutter", "crash"},
	apitypes.PlaceUplink:     {"narrow", "lossy", "cut"},
	apitypes.PlaceLink:       {"narrow", "lossy", "cut"},
	apitypes.PlaceRelay:      {"hang", "stutter", "crash"},
	apitypes.PlaceTranscoder: {"hang", "stutter", "slow ffmpeg"},
	apitypes.PlaceConnection: {"narrow", "lossy", "cut"},
	apitypes.PlaceDevice:     {"hang", "drop"},
}

var places = []apitypes.Place{
	apitypes.PlaceEncoder, apitypes.PlaceUplink, apitypes.PlaceLink, apitypes.PlaceRelay,
	apitypes.PlaceTranscoder, apitypes.PlaceConnection, apitypes.PlaceDevice,
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func between(r *rand.Rand, low, high time.Duration) time.Duration {
	return (low + time.Duration(r.Int64N(int64(high-low)))).Round(time.Millisecond)
}

// newPlan draws a case. Seeds in a row take the places in turn.
func newPlan(seed uint64, healthy bool) plan {
	r := rand.New(rand.NewPCG(seed, 0))
	p := plan{
		seed: seed, protocol: pick(r, "rtmp", "srt", "moq"), links: r.IntN(3), transcoded: r.IntN(8) == 0, reports: r.IntN(5) > 0,
		buffer: between(r, 400*time.Millisecond, time.Second), warmUp: between(r, 3*time.Second, 8*time.Second),
		fault: fault{length: between(r, 3*time.Second, 9*time.Second), amount: r.Float64()},
	}
	if !healthy {
		p.addFault(r, places[seed%uint64(len(places))])
	}
	for range p.links + 2 {
		p.networks = append(p.networks, goodNetwork(r))
	}
	return p
}

// addFault draws a fault, and gives the route the part that it needs.
func (p *plan) addFault(r *rand.Rand, place apitypes.Place) {
	p.fault.place, p.fault.kind = place, pick(r, kinds[place]...)
	switch place {
	case apitypes.PlaceUplink:
		if p.protocol == "rtmp" { // a proxy cannot take packets out of a TCP connection
			p.fault.kind = "narrow"
		}
	case apitypes.PlaceLink:
		p.links = max(p.links, 1)
		p.fault.index = r.IntN(p.links)
	case apitypes.PlaceRelay:
		p.fault.index = r.IntN(p.links + 1)
		p.reports = p.reports || p.fault.kind == "crash" // a relay that is gone cannot tell what its viewers missed
	case apitypes.PlaceTranscoder:
		p.transcoded = true
	case apitypes.PlaceDevice:
		p.reports = true // nobody else sees the screen
	}
}

// goodNetwork draws a path that carries the stream, although it may be long and lose some packets.
func goodNetwork(r *rand.Rand) netpath.Shape {
	rate := streamRate * (6 + 30*r.Float64())
	return netpath.Shape{Delay: between(r, 2*time.Millisecond, 40*time.Millisecond), Loss: pick(r, 0, 0, 0.002, 0.01), Rate: rate, Queue: 64 << 10}
}

func (p plan) String() string {
	route := fmt.Sprintf("%s, %d links, transcoded %t, reports %t, buffer %v", p.protocol, p.links, p.transcoded, p.reports, p.buffer)
	if p.fault.place == "" {
		return "healthy; " + route
	}
	return fmt.Sprintf("%s %d %s (%.2f) for %v; %s", p.fault.place, p.fault.index, p.fault.kind, p.fault.amount, p.fault.length, route)
}
