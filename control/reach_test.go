package control

import (
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// joinBehind lets the relay "edge" join. Agents get no answer from the ports in closed, such as "udp://".
func (r *reporting) joinBehind(closed map[string]bool) {
	request := r.applicant("south", "edge.example:4443")
	r.joinAs(request).want(200)
	r.relays["edge"], r.keys["edge"] = &heartbeat.Beat{RelayOK: true, ProbesPorts: true}, request.Key
	r.answer = func(b *heartbeat.Beat, reply heartbeat.Reply) {
		b.RoundTrips = make(map[string]float64)
		for _, url := range reply.Probe {
			protocol, known := strings.CutSuffix(url, "edge.example:4443")
			if !known || b.Node != "origin" {
				r.t.Errorf("%s is to probe %s", b.Node, url)
			}
			b.RoundTrips[url] = 0
			if !closed[protocol] {
				b.RoundTrips[url] = 20
			}
		}
	}
}

func (r *reporting) expectEdge(offered bool, trouble string) {
	r.t.Helper()
	v := r.fleetOverview()
	var ids, details []string
	for _, relay := range v.ViewerRelays {
		ids = append(ids, relay.ID)
	}
	for _, c := range v.Conditions {
		details = append(details, c.Detail)
	}
	if slices.Contains(ids, "edge") != offered || strings.Join(details, "; ") != trouble {
		r.t.Errorf("offered %v with conditions %q; want edge among them: %v, and %q", ids, details, offered, trouble)
	}
}

func TestJoinedRelayIsOfferedOnceReached(t *testing.T) {
	simulateReports(t, func(t *testing.T, r *reporting) {
		r.relays["origin"].ProbesPorts = true
		r.wait(2)
		closed := map[string]bool{apitypes.UDPProbe: true, apitypes.TCPProbe: true}
		r.joinBehind(closed)
		r.expectEdge(false, "")
		r.wait(2)
		r.expectEdge(false, "")
		r.wait(12)
		r.expectEdge(false, "no answer on UDP and TCP port 4443 of edge.example, so it is not offered to viewers")
		r.restart(t)
		r.wait(2)
		r.expectEdge(false, "")
		r.wait(60)
		r.expect("relay.unreachable edge", "relay.unreachable#0")

		closed[apitypes.UDPProbe] = false
		r.wait(8)
		r.expectEdge(true, "no answer on TCP port 4443 of edge.example")
		closed[apitypes.TCPProbe] = false
		r.wait(8)
		r.expect("", "relay.unreachable#0 relay.unreachable.ended#1")

		closed[apitypes.UDPProbe] = true // the store knows that it was reached, so this is only a warning
		r.restart(t)
		r.wait(2)
		r.expectEdge(true, "")
		r.wait(12)
		r.expectEdge(true, "no answer on UDP port 4443 of edge.example")
	})
}

func TestJoinedRelayIsOfferedBesideOlderAgents(t *testing.T) {
	simulateReports(t, func(_ *testing.T, r *reporting) {
		r.joinBehind(map[string]bool{apitypes.UDPProbe: true})
		r.wait(20)
		r.expectEdge(true, "")
	})
}
