//go:build timing

package placement

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestCheaperRegionFills: west is cheaper and 15 ms further away. It gets Chromium's viewers until it nears its capacity, and
// keeps them when their tokens are renewed.
func TestCheaperRegionFills(t *testing.T) {
	testtool.LongOnly(t)
	const player, capacity = `document.querySelector("moq-player")`, 0.9 // Mbit/s
	b := testbrowser.Shared(t)
	f, stream := startPricedRegions(t, capacity)
	var pages []testbrowser.Page
	watch := func(want string) {
		seat := f.Call(t, "POST", "/v1/tokens/viewer", f.Account, map[string]any{"stream": stream})
		p := b.OpenURL(t, fmt.Sprint("viewer", len(pages)), f.API+"/watch/"+stream)
		p.Become(t, player+`.error != null`) // it has no token yet, and the page has finished loading
		p.Evaluate(t, fmt.Sprintf(`window.regions = []; %s.addEventListener("relay", e => regions.push(e.detail.region)); location.hash = "token=%s"`, player, seat["token"]), nil)
		p.Become(t, player+`.state === "live"`)
		var regions []string
		if p.Evaluate(t, `regions`, &regions); !slices.Equal(slices.Compact(regions), []string{want}) {
			t.Fatalf("viewer %d plays from %v, want %s", len(pages), regions, want)
		}
		pages = append(pages, p)
	}
	full := func() bool {
		var v fleet.Overview
		f.Must(t, "GET", "/v1/fleet", testfleet.OperatorKey, nil, &v)
		t.Logf("%d viewers, west sends %.2f Mbit/s: %v", len(pages), v.Regions[1].Nodes[0].SendMbps, v.PriceOrder)
		return slices.Contains(v.PriceOrder, "west (near its capacity)")
	}
	for range 3 { // each takes a good third of the capacity
		if full() {
			t.Fatal("west is full too early")
		}
		watch("west")
		time.Sleep(6 * time.Second) // a rate takes two heartbeats to measure
	}
	if !full() {
		t.Fatal("west is not near its capacity")
	}
	watch("east")
	watch("east")

	for _, p := range pages[:3] {
		p.Evaluate(t, `window.held = location.hash`, nil)
	}
	time.Sleep(time.Minute) // the life of a token
	for i, p := range pages[:3] {
		var got string
		if p.Evaluate(t, `[location.hash !== held, `+player+`.state, ...new Set(regions)].join()`, &got); got != "true,live,west" {
			t.Errorf("viewer %d: renewed, state and regions are %s", i, got)
		}
	}
	if !full() {
		t.Error("west has lost viewers")
	}
}

// startPricedRegions starts east and west with a relay each, at round trips of 10 and 25 ms, and publishes a private stream.
func startPricedRegions(t *testing.T, westMbps float64) (f *testfleet.Fleet, stream string) {
	f = testfleet.New(t, testfleet.Options{TLS: true, Regions: []testfleet.Region{{ID: "west"}}})
	f.SetFleetFile(t, testfleet.Settings{
		"latency_budget_ms": 25,
		"prices_per_gb":     json.RawMessage(`{"currency": "USD", "viewers": 0.08, "from": {"west": {"viewers": 0.005}}}`),
	})
	f.SetFleetEntry(t, "west", testfleet.Settings{"capacity": fmt.Sprint(westMbps, " Mbit/s")})
	var hashes []string
	for id, roundTrip := range map[string]time.Duration{"east-origin": 10 * time.Millisecond, "west-origin": 25 * time.Millisecond} {
		r := f.Relay(id)
		cert := r.IssueCertificate(t, testfleet.ServerCertificate, time.Now().Add(time.Hour)) // short-lived, so WebTransport takes its hash
		hashes = append(hashes, certs.Fingerprint(cert.Raw))
		testrelay.StartProxy(t, udpproxy.Config{Listen: r.Addr, Server: r.Rebind(t)}).Reshape(netpath.Shape{Delay: roundTrip / 2})
	}
	f.Control.Set(testfleet.Settings{"token_ttl": "1m", "relay_cert_sha256": hashes})
	stream = f.StartWithStream(t, nil).ID
	var to struct{ URL, Broadcast, Token string }
	f.Must(t, "POST", "/v1/tokens/publisher", f.Account, map[string]any{"stream": stream}, &to)
	testmedia.PipeInto(t, f.Command("moqmesh", "publish", to.URL, "--name", to.Broadcast, "--jwt", to.Token, "--media"),
		testmedia.Encoder(t, "600", "-b:v", "330k", "-maxrate", "330k", "-bufsize", "100k", "-f", "mpegts", "-"))
	f.AwaitPublisher(t, "east-origin")
	return f, stream
}
