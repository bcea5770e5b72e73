//go:build timing && long

package timing

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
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
	f := testfleet.NewSite(t)
	f.Rewrite(t, testfleet.APIHost, "fleet.json", "{", fmt.Sprintf(`{"near_origins": %t,`, near != ""))
	f.StartThreeRegions(t)
	stream := f.OpenStream(t)
	f.Call(t, "PATCH", "/v1/streams/"+stream, f.Account, map[string]any{"region": near})
	viewers := encodeAndWatch(t, f, stream)
	for _, api := range []string{"up", "down"} {
		if api == "down" {
			f.Control.Signal(syscall.SIGKILL)
		}
		for _, dead := range threeRegions {
			host := "origin." + dead + ".example.com"
			awaitSecondRoutes(t, f)
			began := time.Now()
			f.Relays[host].Signal(syscall.SIGKILL)
			for _, v := range viewers {
				v.Await(t, 30)
			}
			for i, v := range viewers {
				gap := v.Came.SilenceSince(began)
				if t.Logf("API %s, %s killed: longest gap in the %s %v", api, dead, threeRegions[i], gap.Round(time.Millisecond)); gap > 2*time.Second {
					t.Error("want 2 s at most")
				}
			}
			f.StartRelay(t, host)
		}
	}
}

// encodeAndWatch starts an ingest, an encoder of 10 pictures a second with a stream key, and a viewer in each region.
func encodeAndWatch(t *testing.T, f *testfleet.Site, stream string) (viewers []testrelay.Viewer) {
	t.Helper()
	var key struct{ Key string }
	var seat struct{ Broadcast, Token string }
	f.Must(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, map[string]any{}, &key)
	f.Must(t, "POST", "/v1/play/"+stream+"/admit", "", nil, &seat)
	run := func(name, program string, out *testrelay.Arrivals, args ...string) *testproc.Process {
		cmd := exec.Command(testproc.Program(t, program), args...)
		cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+f.Path(testfleet.Hosts[0], "etc/moqmesh/tls/relays-ca.pem"), "MOQ_JWT="+seat.Token)
		if out != nil {
			cmd.Stdout = out
		}
		return testproc.Start(t, name, cmd)
	}
	rtmp := testproc.FreeAddr(t)
	run("ingest", "moqmesh-ingest", nil, "--api", f.API, "--rtmp", rtmp)
	testproc.Eventually(t, "the ingest listens", func() error {
		conn, err := net.Dial("tcp", rtmp)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	for _, host := range []string{"origin.south.example.com", "edge1.south.example.com"} {
		f.AwaitScope(t, host)
	}
	testproc.Start(t, "encoder", testmedia.Encoder(t, "3600", "-tune", "zerolatency", "-f", "flv", "rtmp://"+rtmp+"/live/"+key.Key))
	edge := func(region string) string { return "https://" + f.Addr["edge1."+region+".example.com"] + "/" + f.Scope }
	run("catalog", "moqmesh", nil, "subscribe", edge("east"), "--name", seat.Broadcast, "--media", "--count", "1").Succeed(t) // now there are tracks
	for _, region := range threeRegions {
		came := new(testrelay.Arrivals)
		viewer := run("viewer-"+region, "moqmesh", came, "subscribe", edge(region), "--name", seat.Broadcast, "--track", "video", "--json")
		viewers = append(viewers, testrelay.Viewer{Process: viewer, Came: came})
	}
	for _, v := range viewers {
		v.Await(t, 10)
	}
	return viewers
}

// awaitSecondRoutes waits until each edge pulls from its own origin and has a second route, and each origin has the encoder.
func awaitSecondRoutes(t *testing.T, f *testfleet.Site) {
	t.Helper()
	for _, region := range threeRegions {
		for _, role := range []string{"origin", "edge1"} {
			host := role + "." + region + ".example.com"
			testproc.Eventually(t, "routes of "+host, func() error {
				res, err := http.Get("http://" + f.Addr[host+"127.0.0.1:4480"] + "/routes?format=json&why=" + f.Scope + "/demo")
				if err != nil {
					return err
				}
				var got topology.Routes
				if err := errors.Join(json.NewDecoder(res.Body).Decode(&got), res.Body.Close()); err != nil {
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
