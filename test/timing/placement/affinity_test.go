//go:build timing

package placement

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestAffinityCopies counts the copies that 50 streams of 4 viewers need at 4 edges, whose loads are real.
func TestAffinityCopies(t *testing.T) {
	testtool.LongOnly(t)
	for _, affinity := range []bool{false, true} {
		t.Run(fmt.Sprint("affinity ", affinity), func(t *testing.T) {
			const streams, viewers = 50, 4
			f := startRegion(t, 4, affinity)
			var ids []string
			for i := range streams {
				id := f.Call(t, "POST", "/v1/streams", f.Account, fmt.Sprintf(`{"namespace": "room%d"}`, i))["id"].(string)
				f.PublishAt(t, id, f.Origin)
				ids = append(ids, id)
			}
			copies := make(map[string]bool)
			for _, viewer := range rand.New(rand.NewPCG(1, 1)).Perm(streams * viewers) {
				edge, playing := watchFirstOffer(t, f, ids[viewer/viewers])
				copies[ids[viewer/viewers]+" "+edge] = true
				testproc.Eventually(t, "the viewer gets frames", playing)
			}
			if t.Logf("%d copies", len(copies)); affinity && len(copies) > 65 {
				t.Error("want at most 65")
			}
			testproc.Eventually(t, "the API counts the same", func() error {
				if got := f.Call(t, "GET", "/v1/fleet/copies", testfleet.OperatorKey, "")["copies"]; got != float64(len(copies)) {
					return fmt.Errorf("it has %v", got)
				}
				return nil
			})
		})
	}
}

// TestAffinityRush sends the viewers of one stream to 4 idle edges, which they fill to two thirds. The edges are limited by
// what they may send, since they share the processor.
func TestAffinityRush(t *testing.T) {
	testtool.LongOnly(t)
	const viewers, limit = 256, 16 // a viewer takes 0.16 Mbit/s, or 1 % of the limit
	for _, rush := range []time.Duration{time.Second, 5 * time.Second, 15 * time.Second} {
		t.Run(fmt.Sprint("within ", rush), func(t *testing.T) {
			f := startRegion(t, 4, true, fmt.Sprint("MOQ_ADMISSION_MAX_SEND_MBPS=", limit))
			stream := f.Call(t, "POST", "/v1/streams", f.Account, `{"namespace": "final"}`)["id"].(string)
			f.PublishAt(t, stream, f.Origin)
			var all []func() error
			seated, arrivals := make(map[string]int), time.Tick(rush/viewers)
			for range viewers {
				<-arrivals
				edge, playing := watchFirstOffer(t, f, stream)
				seated[edge]++
				all = append(all, playing)
			}
			t.Logf("viewers: %v", seated)
			for _, playing := range all {
				testproc.Eventually(t, "the viewer gets frames", playing)
			}
			var v fleet.Overview
			for range 8 { // long enough for a relay to judge its load, and to report that
				time.Sleep(time.Second)
				f.Must(t, "GET", "/v1/fleet", testfleet.OperatorKey, nil, &v)
				for _, n := range v.Regions[0].Nodes {
					if n.Status != fleet.Up {
						t.Fatalf("%s is %s: %+v", n.ID, n.Status, n.Admission)
					}
				}
			}
			var total float64
			for _, n := range v.Regions[0].Nodes[1:] {
				t.Logf("%s: busy %.2f, %.1f Mbit/s", n.ID, n.Admission.Busy, n.SendMbps)
				total += n.SendMbps / limit
			}
			if total < 2 {
				t.Errorf("the load would fill %.1f edges, want at least 2", total)
			}
		})
	}
}

// watchFirstOffer starts a viewer at the first edge that the API offers. playing returns nil once it has a frame.
func watchFirstOffer(t *testing.T, f *testfleet.Fleet, stream string) (edge string, playing func() error) {
	var seat struct {
		Broadcast, Token string
		Relays           []testfleet.SeatRelay
	}
	f.Must(t, "POST", "/v1/tokens/viewer", f.Account, map[string]any{"stream": stream}, &seat)
	var reading sync.WaitGroup
	var began atomic.Bool
	t.Cleanup(reading.Wait)
	reading.Go(func() {
		opts := &client.Options{TLS: &tls.Config{RootCAs: f.CA.Pool()}}
		for _, err := range client.Subscribe(t.Context(), seat.Relays[0].URL+"?jwt="+seat.Token, seat.Broadcast, "data", opts) {
			began.CompareAndSwap(false, err == nil)
		}
	})
	return seat.Relays[0].ID, func() error {
		if !began.Load() {
			return testproc.ErrNotYet
		}
		return nil
	}
}

// startRegion starts a fleet of one region, with an account. env is for its relays.
func startRegion(t *testing.T, edges int, affinity bool, env ...string) *testfleet.Fleet {
	f := testfleet.New(t, testfleet.Options{TLS: true, Edges: edges})
	f.SetFleetFile(t, testfleet.Settings{"affinity": affinity})
	f.Start(t, f.Control)
	f.OpenAccount(t, `{"namespace": "lobby"}`)
	f.Env = env
	f.StartRelays(t)
	return f
}
