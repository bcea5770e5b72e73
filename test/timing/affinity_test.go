//go:build timing

package timing

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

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
				f.PublishAt(t, id, testfleet.OriginHost)
				ids = append(ids, id)
			}
			var reading sync.WaitGroup
			t.Cleanup(reading.Wait)
			var watching atomic.Int64
			copies := make(map[string]bool)
			for n, viewer := range rand.New(rand.NewPCG(1, 1)).Perm(streams * viewers) {
				var seat struct {
					Broadcast, Token string
					Relays           []testfleet.SeatRelay
				}
				f.Must(t, "POST", "/v1/tokens/viewer", f.Account, map[string]any{"stream": ids[viewer/viewers]}, &seat)
				copies[seat.Broadcast+" "+seat.Relays[0].ID] = true
				reading.Go(func() {
					begin, opts := sync.OnceFunc(func() { watching.Add(1) }), &client.Options{TLS: &tls.Config{RootCAs: f.CA.Pool()}}
					for _, err := range client.Subscribe(t.Context(), seat.Relays[0].URL+"?jwt="+seat.Token, seat.Broadcast, "data", opts) {
						if err == nil {
							begin()
						}
					}
				})
				testproc.Eventually(t, "the viewer gets frames", func() error {
					if watching.Load() <= int64(n) {
						return testproc.ErrNotYet
					}
					return nil
				})
			}
			if t.Logf("%d copies", len(copies)); affinity && len(copies) > 65 {
				t.Error("want at most 65")
			}
		})
	}
}

// startRegion starts a fleet of one region, with an account.
func startRegion(t *testing.T, edges int, affinity bool) *testfleet.Site {
	f, hosts := testfleet.NewSite(t), []string{testfleet.OriginHost}
	var list []string
	for i := range edges {
		host := fmt.Sprintf("edge%d.east.example.com", i+1)
		f.Addr[host] = testproc.FreeAddr(t)
		f.Install(t, host)
		hosts, list = append(hosts, host), append(list, fmt.Sprintf(`{"id": %q, "url": "https://%s/"}`, testfleet.NodeOf(host), f.Addr[host]))
	}
	f.Write(t, testfleet.APIHost, "etc/moqmesh/fleet.json", fmt.Sprintf(`{"home": "east", "affinity": %t, "regions": [{"id": "east",
		"origin": {"id": "east-origin", "url": "https://%s/"}, "edges": [%s]}]}`, affinity, f.Addr[testfleet.OriginHost], strings.Join(list, ",")))
	f.StartControl(t)
	f.OpenAccount(t, `{"namespace": "lobby"}`)
	f.StartHosts(t, hosts...)
	f.AwaitState(t, "up")
	return f
}
