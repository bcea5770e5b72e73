//go:build e2e

package fleet

import (
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestUnreachedEdge has an edge that works behind a port that is not open to the outside: with the measured
// rule viewers are sent elsewhere and the operator is told, until it is open.
func TestUnreachedEdge(t *testing.T) {
	t.Parallel()
	const node, reason = "west-edge1", fleet.Unreachable
	f := testfleet.NewTwoRegions(t)
	hook := f.CollectAlerts(t)
	f.SetFleetFile(t, testfleet.Settings{"selection": "measured", "metros.nyc.lat": 40.7, "metros.nyc.lon": -74})
	for _, edge := range f.Edges {
		f.SetFleetEntry(t, edge.ID(), testfleet.Settings{"metro": "nyc"})
	}
	f.Client.Transport = &testfleet.Crowd{Transport: f.Client.Transport} // the API is asked all the time
	port := forward(t, f.Relay(node).Addr, f.Relay(node).Rebind(t))
	f.StartAll(t)
	stream := f.OpenStream(t)
	offered := func() (ids []string) {
		var seat struct{ Relays []struct{ ID string } }
		f.Must(t, "POST", "/v1/play/"+stream+"/admit", "", nil, &seat)
		for _, r := range seat.Relays {
			ids = append(ids, r.ID)
		}
		return ids
	}
	if got := offered(); !slices.Contains(got, node) {
		t.Fatalf("viewers are sent to %v before anybody has checked", got)
	}
	began := time.Now()
	testproc.Eventually(t, "the API knocks", func() error {
		if port.knocks.Load() == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})

	f.AwaitReasons(t, map[string]string{node: string(reason)})
	hook.Await(t, fleet.RelayDown, node, string(reason))
	t.Logf("seen and told after %v", time.Since(began).Round(time.Second))
	if got := offered(); !slices.Equal(got, []string{"east-edge1"}) {
		t.Errorf("viewers are sent to %v", got)
	}
	port.open.Store(true)
	f.AwaitReasons(t, map[string]string{node: ""})
	hook.Await(t, fleet.RelayUp, node, "")
	if got := offered(); !slices.Contains(got, node) {
		t.Errorf("it is reached again, and viewers are sent to %v", got)
	}
}

// publicPort is what the outside sees of a TCP port behind a router.
type publicPort struct {
	open   atomic.Bool
	knocks atomic.Int64
}

// forward passes connections on while the port is open, and else hangs up.
func forward(t *testing.T, from, to string) *publicPort {
	t.Helper()
	p := new(publicPort)
	ln, err := net.Listen("tcp", from)
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() { ln.Close(); serving.Wait() }) // the programs at both ends are gone by then
	serving.Go(func() {
		for {
			outside, err := ln.Accept()
			if err != nil {
				return
			}
			p.knocks.Add(1)
			serving.Go(func() {
				defer outside.Close()
				if !p.open.Load() {
					return
				}
				inside, err := net.Dial("tcp", to)
				if err != nil {
					return
				}
				defer inside.Close()
				serving.Go(func() {
					defer outside.Close()
					_, _ = io.Copy(outside, inside) // until either end hangs up
				})
				_, _ = io.Copy(inside, outside) // until either end hangs up
			})
		}
	})
	return p
}
