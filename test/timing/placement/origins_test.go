//go:build timing && long

package placement

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/relay/topology"
)

var threeRegions = []string{"east", "west", "south"}

// TestAnyOriginDies kills each origin of a fleet of three regions in turn, home included, with an encoder on the ingest;
// then again without the API, from which the restarted relays get no links. Every edge resumes within 2 s.
func TestAnyOriginDies(t *testing.T) { killEachOrigin(t, "") }

// TestNearOriginDies is the same for a stream that enters in the south.
func TestNearOriginDies(t *testing.T) { killEachOrigin(t, "south") }

func killEachOrigin(t *testing.T, near string) {
	f := testfleet.NewThreeRegions(t)
	f.SetFleetFile(t, testfleet.Settings{"near_origins": near != ""})
	f.StartAll(t)
	stream := f.OpenStream(t)
	f.Call(t, "PATCH", "/v1/streams/"+stream, f.Account, map[string]any{"region": near})
	viewers := encodeAndWatch(t, f, stream)
	for _, api := range []string{"up", "down"} {
		if api == "down" {
			f.Control.Signal(syscall.SIGKILL)
		}
		for _, dead := range threeRegions {
			origin := f.Relay(dead + "-origin")
			awaitSecondRoutes(t, f)
			began := time.Now()
			origin.Signal(syscall.SIGKILL)
			for _, v := range viewers {
				v.Await(t, 30)
			}
			for i, v := range viewers {
				gap := v.Came.SilenceSince(began)
				if t.Logf("API %s, %s killed: longest gap in the %s %v", api, dead, threeRegions[i], gap.Round(time.Millisecond)); gap > 2*time.Second {
					t.Error("want 2 s at most")
				}
			}
			f.Start(t, origin.Part)
		}
	}
}

// encodeAndWatch starts an ingest, an encoder of 10 pictures a second with a stream key, and a viewer in each region.
func encodeAndWatch(t *testing.T, f *testfleet.Fleet, stream string) (viewers []testrelay.Viewer) {
	t.Helper()
	var key struct{ Key string }
	var seat struct{ Broadcast, Token string }
	f.Must(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, map[string]any{}, &key)
	f.Must(t, "POST", "/v1/play/"+stream+"/admit", "", nil, &seat)
	f.Ingest.Set(testfleet.Settings{"connect.urls": nil}) // it publishes where the API says
	f.Start(t, f.Ingest)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "3600", "-tune", "zerolatency", "-f", "flv", "rtmp://"+f.Ingest.Addr+"/live/"+key.Key))
	catalog := f.ClientCommand(seat.Token, "subscribe", f.Edges[0].AccountURL(), "--name", seat.Broadcast, "--media", "--count", "1")
	testproc.Start(t, "catalog", catalog).Succeed(t) // now there are tracks
	for _, edge := range f.Edges {
		came := new(testrelay.Arrivals)
		cmd := f.ClientCommand(seat.Token, "subscribe", edge.AccountURL(), "--name", seat.Broadcast, "--track", "video", "--json")
		cmd.Stdout = came
		viewers = append(viewers, testrelay.Viewer{Process: testproc.Start(t, "viewer-"+edge.ID(), cmd), Came: came})
	}
	for _, v := range viewers {
		v.Await(t, 10)
	}
	return viewers
}

// awaitSecondRoutes waits until each edge pulls from its own origin and has a second route, and each origin has the encoder.
func awaitSecondRoutes(t *testing.T, f *testfleet.Fleet) {
	t.Helper()
	for _, region := range threeRegions {
		for _, role := range []string{"origin", "edge1"} {
			r := f.Relay(region + "-" + role)
			testproc.Eventually(t, "routes of "+r.ID(), func() error {
				got, err := r.Routes("demo")
				if err != nil {
					return err
				}
				routes := got.Why.Candidates
				encoder := slices.ContainsFunc(routes, func(c topology.Candidate) bool { return c.Source == topology.FromClient })
				if slices.ContainsFunc(got.Links, func(l topology.Link) bool { return !l.Up() }) || len(routes) < 2 ||
					routes[0].Cold >= fleet.SpareCost || role == "origin" && !encoder {
					return fmt.Errorf("links %+v, routes %+v", got.Links, routes)
				}
				return nil
			})
		}
	}
}
