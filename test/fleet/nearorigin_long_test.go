//go:build e2e && long

package fleet

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// TestStandbyAtAnotherNearOrigin: a stream outlives its origin, and then its publisher.
func TestStandbyAtAnotherNearOrigin(t *testing.T) {
	f := startNearFleet(t, nil)
	primary := f.publish("primary", "", "0")
	f.publish("standby", "west", "10000000")
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	flows := f.watch()
	flows()
	f.Relay(southOrigin).Signal(syscall.SIGKILL)
	flows()
	primary.Signal(syscall.SIGKILL)
	flows()
	f.awaitEntry(westOrigin, homeOrigin)
	flows()
}

// TestCapacityFromANearOrigin: a stream that does not fit into the link that the south dials reaches home through the west.
func TestCapacityFromANearOrigin(t *testing.T) {
	t.Parallel()
	f := startNearFleet(t, testfleet.Settings{"link_capacities.east.south": "50kbit"})
	f.publish("primary", "", "0")
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	flows := f.watch()
	testproc.EventuallyWithin(t, 2*time.Minute, "home avoids the full link", func() error {
		routes, err := f.routes(homeOrigin)
		full := slices.IndexFunc(routes, func(c topology.Candidate) bool { return c.Surcharge > 0 && c.Health == "" })
		if err == nil && (full < 1 || len(routes[0].Hops) != len(routes[full].Hops)+1) {
			err = fmt.Errorf("routes %+v", routes)
		}
		return err
	})
	flows()
}

// setIngest has the ingest take one protocol, which encoders reach at url, and publish where the API says.
func (f nearFleet) setIngest(protocol, url string) {
	f.Ingest.Set(testfleet.Settings{"rtmp": nil, "connect.urls": nil})
	f.Ingest.Set(testfleet.Settings{protocol: f.Ingest.Addr, "member.urls": []string{url}})
}

// TestServicesAndANearOrigin: an ingest follows the stream's region, also after that origin has restarted. An archive, a
// transcoder and an HLS server at home get the stream.
func TestServicesAndANearOrigin(t *testing.T) {
	for scheme, format := range map[string]string{"rtmp": "flv", "srt": "mpegts"} {
		t.Run(scheme, func(t *testing.T) {
			f := startNearFleet(t, nil)
			f.operate("stream", "change", f.stream, "--record", "--transcode")
			f.setIngest(scheme, scheme+"://"+f.Ingest.Addr)
			f.Transcoder.Set(testfleet.Settings{"ladder": "90p:50k"})
			f.StartServices(t, f.Ingest, f.Archive, f.Transcoder, f.HLS)
			var key struct{ Ingest map[string]string }
			f.Must(t, "POST", "/v1/streams/"+f.stream+"/keys", f.Account, "{}", &key)
			testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-tune", "zerolatency", "-f", format, key.Ingest[scheme]))
			f.awaitStatus("recorded", func(s apitypes.StreamStatus) bool { return s.Live && s.Recording })
			f.awaitEntry(southOrigin, homeOrigin, westOrigin)
			token := f.Call(t, "POST", "/v1/play/"+f.stream+"/admit", "", nil)["token"].(string)
			f.awaitText(f.HLS.URL("/t/"+token+"/"+f.Scope+"/demo/index.m3u8"), "320x180")
			f.awaitText(f.Relay("south-edge1").URL("/fetch/"+f.Scope+"/demo/.transcode.hang/catalog.json?jwt="+token), "90p")
			f.watchThroughRestart("video")
		})
	}
}

// watchThroughRestart checks that a track keeps flowing while the near origin is killed, and after the stream has returned to it.
func (f nearFleet) watchThroughRestart(track string) {
	flows := f.watch("--track", track)
	flows()
	f.Relay(southOrigin).Signal(syscall.SIGKILL)
	flows()
	f.Start(f.t, f.Relay(southOrigin).Part)
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	flows()
}

// TestWHIPAndWebhooksAtANearOrigin: a WHIP call follows the stream's region and survives the failure of that origin. The
// account is told when the call begins and ends, and nothing in between.
func TestWHIPAndWebhooksAtANearOrigin(t *testing.T) {
	f := startNearFleet(t, nil, "MOQMESH_API_WEBHOOK_NETWORKS=127.0.0.1")
	awaitEvents := f.receiveWebhooks()
	f.setIngest("whip", f.Ingest.URL("/whip/"))
	f.StartServices(t, f.Ingest)
	var key struct{ Ingest map[string]string }
	f.Must(t, "POST", "/v1/streams/"+f.stream+"/keys", f.Account, "{}", &key)
	hangUp := sendSilence(t, key.Ingest["whip"])
	awaitEvents("stream.live")
	f.awaitEntry(southOrigin, homeOrigin, westOrigin)
	f.watchThroughRestart("audio")
	hangUp()
	awaitEvents("stream.live", "stream.idle")
}

// receiveWebhooks registers a webhook for the account. await waits until exactly these events have arrived.
func (f nearFleet) receiveWebhooks() (await func(want ...string)) {
	var mu sync.Mutex
	var got []string
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e apitypes.Event
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
			f.t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		got = append(got, e.Type)
	}))
	f.t.Cleanup(receiver.Close)
	f.Must(f.t, "POST", "/v1/webhooks", f.Account, `{"url":"`+receiver.URL+`"}`, nil)
	return func(want ...string) {
		f.t.Helper()
		testproc.EventuallyWithin(f.t, 2*time.Minute, fmt.Sprint("the events ", want), func() error {
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(got, want) {
				return fmt.Errorf("got %q", got)
			}
			return nil
		})
	}
}

// sendSilence sends Opus to a WHIP endpoint until hangUp is called.
func sendSilence(t *testing.T, url string) (hangUp func()) {
	return testsend.DialWHIP(t, testsend.Post(t, url), &testpack.RTP{Codec: testpack.Opus}).SendSilence(t)
}

func (f nearFleet) awaitText(url, want string) {
	testproc.Eventually(f.t, want, func() error {
		res, err := f.Client.Get(url)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err == nil && !strings.Contains(string(body), want) {
			err = fmt.Errorf("%s: %s", res.Status, body)
		}
		return err
	})
}
