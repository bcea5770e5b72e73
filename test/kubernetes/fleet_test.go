//go:build e2e && linux

package kubernetes

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// runFleet: an encoder's stream goes through ingest, origin and edge to a viewer whom the control API has seated.
func runFleet(t *testing.T, s *site) {
	operatorKey := testproc.Run(t, "operator-key", exec.Command(testproc.Program(t, "moqmesh-control"), "operator-key"))
	s.putSecret(t, "POST", "keys", map[string][]byte{
		"admin.key": []byte(rand.Text()), "meter.key": []byte(rand.Text()), "operator.key": operatorKey, "store.url": []byte(database(t)),
	})
	workloads := s.workloads(t)
	controls, relays := s.schedule(t, workloads["control"]), s.schedule(t, workloads["relay"])
	origin, edge, ingest := relays[0], relays[1], s.schedule(t, workloads["ingest"])[0]
	archive, hls := s.schedule(t, workloads["archive"])[0], s.schedule(t, workloads["hls"])[0]
	originID, edgeID := relayIDs(workloads["relay"].Kind)
	s.dns.Set(originID+".relays.test", origin.ip)
	s.dns.Set(edgeID+".relays.test", edge.ip)
	for _, p := range []*pod{controls[0], controls[1], origin, edge, ingest, archive, hls} { // as on the first install, without accounts
		s.start(t, p)
	}

	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: s.ca.Pool(), ServerName: "api.relays.test"}}}
	api := func(instance int, key string) jsonAPI {
		return jsonAPI{client, "https://" + controls[instance].addr("https"), strings.TrimSpace(key)}
	}
	var account, stream, streamKey struct{ ID, Key string }
	must(t, api(0, string(operatorKey)).call("POST", "/v1/accounts", object{"max_transcoded_streams": nil}, &account))
	must(t, api(0, account.Key).call("POST", "/v1/streams", object{"namespace": "demo/cam", "public": true, "record": true, "rewind": true, "transcode": true}, &stream))
	must(t, api(0, account.Key).call("POST", "/v1/streams/"+stream.ID+"/keys", nil, &streamKey))

	var seat struct {
		Token, Broadcast string
		Relays           []struct{ URL string }
	}
	edgeURL := "https://" + edgeID + ".relays.test:4443"
	testproc.Eventually(t, "the other instance offers the edge", func() error {
		err := api(1, "").call("POST", "/v1/play/"+stream.ID+"/admit", nil, &seat)
		if err == nil && (len(seat.Relays) == 0 || !strings.HasPrefix(seat.Relays[0].URL, edgeURL+"/")) {
			err = fmt.Errorf("relays %v", seat.Relays)
		}
		return err
	})
	path := strings.TrimPrefix(seat.Relays[0].URL, edgeURL)
	for _, relay := range relays {
		testproc.Eventually(t, relay.name+" knows the account", func() error { return s.get(relay, "/announced"+path+"?jwt="+seat.Token) })
	}
	testproc.Start(t, "encoder", testmedia.Encoder(t, "120", "-f", "flv", "rtmp://"+ingest.addr("rtmp")+"/live/"+streamKey.Key))
	s.expectVideo(t, path, seat.Token, seat.Broadcast, edge)

	members := workloads["hls"].Kind == "StatefulSet"
	if members {
		s.start(t, s.schedule(t, workloads["transcode"])[0])
		testproc.Eventually(t, "the services are members", func() error {
			var fleet struct{ Services []struct{ ID, Status string } }
			must(t, api(1, string(operatorKey)).call("GET", "/v1/fleet", nil, &fleet))
			if got := fmt.Sprint(fleet.Services); got != "[{live-archive-0 up} {live-hls-0 up} {live-ingest-0 up} {live-transcode-0 up}]" {
				return fmt.Errorf("services %s", got)
			}
			return nil
		})
	}

	controls[1].terminate(t)()
	s.update(t, edge, s.watch(t, path, seat.Token, seat.Broadcast, edge), "--set", "fleet.file.spare_links=false")
	testproc.Eventually(t, "both sessions at the deleted pod are billed", func() error {
		var report struct {
			Usage []struct {
				Kind     string
				Sessions int
			}
		}
		must(t, api(0, account.Key).call("GET", "/v1/usage", nil, &report))
		for _, u := range report.Usage {
			if u.Kind == "viewer" && u.Sessions == 2 {
				return nil
			}
		}
		return fmt.Errorf("usage %+v", report.Usage)
	})
	s.expectVideo(t, path, seat.Token, seat.Broadcast, edge)
	expectRecording(t, hls, "/t/"+seat.Token+path+"/"+seat.Broadcast)
	if members { // only now, because a fetch is billed as a session
		testproc.Eventually(t, "the edge has the transcoder's catalog", func() error {
			return s.get(edge, "/fetch"+path+"/"+seat.Broadcast+"/.transcode.hang/catalog.json?jwt="+seat.Token)
		})
	}

	s.syncVolumes(t, controls[0])
	controls[0].process().AwaitLog(t, `reloaded" source=/etc/moqmesh/config/fleet.json`)
}

// get asks a relay's public port for a path.
func (s *site) get(relay *pod, path string) error {
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: s.ca.Pool(), ServerName: "any.relays.test"},
	}}
	return jsonAPI{client: client, url: "https://" + relay.addr("https")}.call("GET", path, nil, nil)
}

// database returns the URL of an empty PostgreSQL database over TCP, since containers cannot see the server's socket.
func database(t *testing.T) string {
	t.Helper()
	u, err := url.Parse(testpostgres.Start(t).Database())
	must(t, err)
	socket := u.Query().Get("host") + "/.s.PGSQL.5432"
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		running.Wait()
	})
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // the control API reports a broken connection
		_ = to.Close()
	}
	running.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("unix", socket)
			if err != nil {
				t.Error(err)
				return
			}
			running.Go(func() { forward(in, out) })
			running.Go(func() { forward(out, in) })
		}
	})
	u.Host, u.RawQuery = l.Addr().String(), "sslmode=disable"
	return u.String()
}
