//go:build e2e

package billing

import (
	"context"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// meteredFleet is an origin and an edge, with a live stream. Viewers and the link go through proxies that count the
// bytes on the wire.
type meteredFleet struct {
	*testfleet.Fleet
	t          *testing.T
	edge       *testfleet.Relay
	doors      map[*testfleet.Relay]*udpproxy.Proxy // the proxies for viewers
	link       *udpproxy.Proxy
	stream     *testfleet.Stream
	publishing context.Context // a context that ends with the publisher's session
}

func startMeteredFleet(t *testing.T, programs string, env ...string) *meteredFleet {
	f := &meteredFleet{Fleet: testfleet.New(t, testfleet.Options{Edges: 1}), t: t}
	f.Bin, f.Env = programs, env
	f.edge = f.Edges[0]
	// The programs' clock may be months ahead, when the fleet's certificate has expired.
	f.Origin.GenerateCertificate()
	f.edge.GenerateCertificate()
	origin := testproc.FreeAddr(t)
	f.Origin.Set(testfleet.Settings{"listen.bind": origin})
	f.link = testrelay.StartProxy(t, udpproxy.Config{Listen: f.Origin.Addr, Server: origin})
	f.doors = map[*testfleet.Relay]*udpproxy.Proxy{
		f.Origin: testrelay.StartProxy(t, udpproxy.Config{Server: origin}),
		f.edge:   testrelay.StartProxy(t, udpproxy.Config{Server: f.edge.Addr}),
	}
	// The edge has one fixed link, so that all bytes in the proxy belong to one session.
	f.edge.SetLinks("moqt://" + f.link.Addr() + "/")
	f.stream = f.StartWithStream(t, nil)
	f.publishing = f.stream.Publish(t.Context(), origin, "")
	return f
}

// watch has viewers watch through the proxy of a relay.
func (f *meteredFleet) watch(relay *testfleet.Relay, viewers int) (sessions []context.Context, leave func()) {
	return f.stream.Watch(f.doors[relay].Addr(), viewers)
}

// billed returns the usage of the account's viewers; query may limit the period.
func (f *meteredFleet) billed(query string) control.Usage {
	var report control.UsageDocumentBody
	f.Must(f.t, "GET", "/v1/usage?"+query, f.Account, "", &report)
	for _, u := range report.Usage {
		if u.Kind == "viewer" {
			return u
		}
	}
	return control.Usage{}
}

// wire returns the bytes that the relays have sent to viewers.
func (f *meteredFleet) wire() int64 {
	return f.doors[f.Origin].Down.Count().Offered + f.doors[f.edge].Down.Count().Offered
}

// linkBilled returns what the store has of the link from the origin to the edge: in all, and for the account.
func (f *meteredFleet) linkBilled() (all, account int64) {
	s, err := store.Open(f.Folder.Path(state.Store))
	if err != nil {
		f.t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	days, err := s.Ledger().Links(f.t.Context(), time.Now().AddDate(0, 0, -2), time.Now().AddDate(0, 2, 0), 100)
	if err != nil {
		f.t.Fatal(err)
	}
	for _, d := range days {
		if d.Node != "east-edge1" || d.Peer != "east-origin" {
			f.t.Errorf("a link that does not exist: %+v", d)
		}
		if all += d.Received; d.Scope == f.Scope {
			account += d.Received
		}
	}
	return all, account
}
