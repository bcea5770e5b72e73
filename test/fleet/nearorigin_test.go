//go:build e2e

package fleet

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/relay/topology"
)

const homeOrigin, southOrigin, westOrigin = "east-origin", "south-origin", "west-origin"

// nearFleet has three regions, with home in the east, and a stream whose region is the south.
type nearFleet struct {
	*testfleet.Fleet
	t      *testing.T
	stream string
}

func startNearFleet(t *testing.T, fleetFile testfleet.Settings, env ...string) nearFleet {
	f := nearFleet{Fleet: testfleet.NewThreeRegions(t), t: t}
	f.Env = env
	f.SetFleetFile(t, testfleet.Settings{"near_origins": true})
	f.SetFleetFile(t, fleetFile)
	f.StartAll(t)
	f.stream = f.OpenStream(t)
	f.operate("stream", "change", f.stream, "--region", "south")
	return f
}

func (f nearFleet) operate(args ...string) []byte {
	return testproc.Run(f.t, "moqmesh", f.Command("moqmesh", append(args, "--api", f.API, "--key-file", state.OperatorKey)...))
}

// publish starts a publisher at all the origins that come with its token.
func (f nearFleet) publish(encoder, region, cost string) *testproc.Process {
	var to apitypes.PublisherAnswerBody
	if err := json.Unmarshal(f.operate("stream", "token", f.stream, "--json", "--encoder", encoder, "--region", region), &to); err != nil {
		f.t.Fatal(err)
	}
	flags := []string{"--name", to.Broadcast, "--jwt", to.Token, "--synthetic", "--rate", "20", "--cost", cost}
	return testproc.Start(f.t, encoder, f.Command("moqmesh", slices.Concat([]string{"publish"}, to.URLs, flags)...))
}

// watch starts a viewer in each region. flows waits until each has got more frames.
func (f nearFleet) watch(flags ...string) (flows func()) {
	var viewers []testrelay.Viewer
	for _, region := range []string{"east", "west", "south"} {
		token := f.Call(f.t, "POST", "/v1/play/"+f.stream+"/admit", "", nil)["token"].(string)
		url, came := f.Relay(region+"-edge1").AccountURL(), new(testrelay.Arrivals)
		cmd := f.Command("moqmesh", append([]string{"subscribe", url, "--name", "demo", "--jwt", token, "--json"}, flags...)...)
		cmd.Stdout = came
		viewers = append(viewers, testrelay.Viewer{Process: testproc.Start(f.t, "viewer-"+region, cmd), Came: came})
	}
	return func() {
		for _, v := range viewers {
			v.Await(f.t, 5)
		}
	}
}

// routes returns a relay's routes to the stream, best first.
func (f nearFleet) routes(id string) ([]topology.Candidate, error) {
	got, err := f.Relay(id).Routes("demo")
	if err != nil {
		return nil, err
	}
	return got.Why.Candidates, nil
}

// awaitEntry waits until the first origin takes the stream from a publisher, and the others from relays.
func (f nearFleet) awaitEntry(origins ...string) {
	f.t.Helper()
	for i, id := range origins {
		testproc.EventuallyWithin(f.t, 2*time.Minute, "the route of "+id, func() error {
			routes, err := f.routes(id)
			if err == nil && (len(routes) == 0 || (routes[0].Source == topology.FromClient) != (i == 0)) {
				err = fmt.Errorf("routes %+v", routes)
			}
			return err
		})
	}
}

func (f nearFleet) awaitStatus(what string, so func(apitypes.StreamStatus) bool) {
	f.t.Helper()
	testproc.Eventually(f.t, what, func() error {
		var s apitypes.StreamStatus
		if f.Must(f.t, "GET", "/v1/streams/"+f.stream+"/status", f.Account, nil, &s); !so(s) {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
}

// awaitCosts waits until the account has paid these prices for some seconds of the stream, by region or link.
func (f nearFleet) awaitCosts(prices map[string]float64) {
	testproc.Eventually(f.t, "the bill", func() error {
		var costs apitypes.Costs
		f.Must(f.t, "GET", "/v1/costs?by=account", testfleet.OperatorKey, nil, &costs)
		paid := make(map[string]apitypes.CostShare)
		for _, item := range costs.Items {
			if i := slices.IndexFunc(item.Accounts, func(a apitypes.CostShare) bool { return a.Scope == f.Scope }); i >= 0 {
				paid[strings.TrimSpace(item.Region+item.From+" "+item.To)] = item.Accounts[i]
			}
		}
		for item, price := range prices {
			if p := paid[item]; p.Bytes < 30_000 || math.Abs(p.Cost*1e9/float64(p.Bytes)/price-1) > 0.2 {
				return fmt.Errorf("%s: want %g a GB in %+v", item, price, paid)
			}
		}
		f.t.Logf("paid: %+v", paid)
		return nil
	})
}

// TestNearOrigin: a stream enters in the south and is billed from there. A standby in the west changes neither.
func TestNearOrigin(t *testing.T) {
	t.Parallel()
	f := startNearFleet(t, testfleet.Settings{"prices_per_gb": json.RawMessage(`{"currency": "USD", "viewers": 9,
		"within_region": 1, "between_regions": 2, "from": {"south": {"between_regions": 5}}}`)})
	f.publish("primary", "", "0")
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	flows := f.watch()
	flows()
	f.awaitStatus("live", func(s apitypes.StreamStatus) bool { return s.Live && s.Encoder == "primary" && s.Viewers == 3 })
	f.publish("standby", "west", "10000000")
	f.awaitCosts(map[string]float64{
		"east": 9, "west": 9, "south": 9, "south-edge1 south-origin": 1, "west-origin east-origin": 2,
		"east-origin south-origin": 5, // sent by the relay that dials
	})
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	flows()
}
