//go:build timing

package timing

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// lack is what keeps an edge from serving.
type lack struct {
	reason     string
	take, mend func(host string)
	saturated  bool // it is there, and has no room
}

// TestRelaysThatCannotServe takes from edges what they need to serve, from each another thing. Everybody may soon read
// why, the operator is told, and viewers are sent elsewhere; what is mended is offered again.
func TestRelaysThatCannotServe(t *testing.T) {
	f := testfleet.NewSite(t)
	hook := f.CollectAlerts(t)
	port := func(host string) *admin.Client {
		return &admin.Client{URL: "http://" + f.Addr[host+"127.0.0.1:4481"], Key: func() string { return testfleet.AdminKey }}
	}
	restart := func(host string) { // without its agent's notice, who would tell of that
		f.Meters[host].Signal(syscall.SIGSTOP)
		defer f.Meters[host].Signal(syscall.SIGCONT)
		p := f.Relays[host]
		p.Signal(syscall.SIGKILL)
		_ = p.Wait(testproc.Timeout) // with the error that it was killed
		f.StartRelay(t, host)
		testproc.Eventually(t, "the relay is there again", func() error { _, err := port(host).State(t.Context()); return err })
	}
	write := func(host, name string, c *testcert.Cert) {
		for ext, text := range map[string][]byte{".key": c.KeyPEM, ".pem": c.CertPEM} {
			if err := os.WriteFile(f.Path(host, "etc/moqmesh/tls/"+name+ext), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	old := func(host string, usage x509.ExtKeyUsage) *testcert.Cert {
		return f.CA.Issue(t, testcert.Request{CommonName: host, Names: []string{"127.0.0.1"}, NotAfter: time.Now().Add(-time.Minute), Usage: usage})
	}
	rename := func(from, to string) func(string) {
		return func(host string) {
			at := func(name string) string { return strings.Replace(name, "HOST", f.Addr[host], 1) }
			f.Rewrite(t, host, "relay.toml", `node = "https://`+at(from), `node = "https://`+at(to))
			restart(host)
		}
	}
	cordon := func(on bool) func(string) {
		return func(host string) {
			if err := port(host).Cordon(t.Context(), on); err != nil {
				t.Fatal(err)
			}
		}
	}
	limit := func(to, from string) func(string) { // how much memory there is
		return func(host string) {
			f.Rewrite(t, host, "meter.toml", from, to)
			f.Meters[host].Signal(syscall.SIGKILL)
			f.StartMeter(t, host)
		}
	}
	addAccount := func() { // which changes the scope file
		f.Must(t, "POST", "/v1/accounts", testfleet.OperatorKey, map[string]any{}, nil)
	}
	wrong := newWrongClock(t, f)
	lacks := []lack{
		{reason: "no heartbeat", take: func(host string) { f.Meters[host].Signal(syscall.SIGKILL) }, mend: func(host string) { f.StartMeter(t, host) }},
		{reason: "admin port not answering", take: func(host string) { f.Relays[host].Signal(syscall.SIGKILL) }, mend: func(host string) { f.StartRelay(t, host) }},
		{reason: "wrong cluster.node", take: rename("HOST", f.Addr["edge1.east.example.com"]), mend: rename(f.Addr["edge1.east.example.com"], "HOST")},
		{
			reason: "nothing to pull from", take: func(host string) { write(host, "client", old(host, x509.ExtKeyUsageClientAuth)); restart(host) },
			mend: func(host string) { write(host, "client", f.CA.Client(t, host)); restart(host) },
		},
		{reason: "wrong cluster.node", take: rename("HOST", "edge1.west.exmaple.com"), mend: rename("edge1.west.exmaple.com", "HOST")},
		{reason: "clock is off", take: func(string) { wrong.by.Store(int64(-2 * time.Minute)) }, mend: func(string) { wrong.by.Store(0) }},
		{
			reason: "certificate is not valid", take: func(host string) { write(host, "relay", old(host, x509.ExtKeyUsageServerAuth)) },
			mend: func(host string) { write(host, "relay", f.CA.Server(t, "127.0.0.1")) },
		},
		{
			reason: "scope file out of date", take: func(host string) { // as on a disk that takes nothing
				scopes := f.Path(host, "var/lib/moqmesh/scope.json")
				os.Remove(scopes)
				if err := os.MkdirAll(scopes+"/x", 0o700); err != nil {
					t.Fatal(err)
				}
				addAccount()
			}, mend: func(host string) { os.RemoveAll(f.Path(host, "var/lib/moqmesh/scope.json")) },
		},
		{
			reason: "scope file out of date", take: func(host string) { // the relay reads another one
				if out, err := exec.Command("cp", f.Path(host, "var/lib/moqmesh/scope.json"), f.Path(host, "var/lib/moqmesh/copy.json")).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				f.Rewrite(t, host, "relay.toml", "/scope.json", "/copy.json")
				restart(host)
				addAccount()
			}, mend: func(host string) { f.Rewrite(t, host, "relay.toml", "/copy.json", "/scope.json"); restart(host) },
		},
		{reason: "takes no new viewers", take: cordon(true), mend: cordon(false), saturated: true},
		{
			reason: "too busy for new viewers", take: limit("mem_limit_mb = 5\nnode = ", "node = "), mend: limit("node = ", "mem_limit_mb = 5\nnode = "), saturated: true,
		},
	}
	hosts := addEdges(t, f, len(lacks))
	for i, l := range lacks {
		if l.reason == "too busy for new viewers" { // the API judges by memory only if the relay has no verdict
			f.Rewrite(t, hosts[i], "relay.toml", "[internal]\n", "[admission]\nenabled = false\n[internal]\n")
		}
		if l.reason == "clock is off" {
			f.Rewrite(t, hosts[i], "meter.toml", f.API, wrong.URL)
		}
	}
	f.Rewrite(t, testfleet.Hosts[0], "control.toml", "status_name", "calls_per_address = 0\nstatus_name") // it is asked all the time
	f.Start(t, hosts...)

	want := make(map[string]string) // reasons by node
	since := make(map[string]time.Time)
	for i, l := range lacks {
		node := testfleet.NodeOf(hosts[i])
		l.take(hosts[i])
		want[node], since[node] = l.reason, time.Now()
	}
	for node, at := range f.AwaitReasons(t, want) {
		t.Logf("%s: seen after %v", want[node], at.Sub(since[node]).Round(time.Second/10))
		if took := at.Sub(since[node]); took > soon {
			t.Errorf("%s: seen after %v, want %v", want[node], took, soon)
		}
	}
	offered := offeredEdges(t, f)
	if !slices.Contains(offered, "east-edge1") || slices.ContainsFunc(offered, func(id string) bool { return want[id] != "" }) {
		t.Errorf("viewers are sent to %v", offered)
	}
	page := getPage(t, f, "/status")
	for i, l := range lacks {
		node, kind := testfleet.NodeOf(hosts[i]), fleet.RelayDown
		if l.saturated {
			kind = fleet.RelaySaturated
		}
		if !strings.Contains(page, l.reason) {
			t.Errorf("the page does not say %q", l.reason)
		}
		hook.Await(t, kind, node, l.reason)
	}

	for i, l := range lacks {
		l.mend(hosts[i])
		want[testfleet.NodeOf(hosts[i])] = ""
	}
	f.AwaitReasons(t, want)
	offered = offeredEdges(t, f)
	for node := range want {
		if !slices.Contains(offered, node) {
			t.Errorf("%s is mended, and viewers are sent to %v", node, offered)
		}
	}
	testproc.EventuallyWithin(t, soon, "the page says that all is mended", func() error {
		if !strings.Contains(getPage(t, f, "/status"), "All relays work") {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// soon is how long it may take until everybody can read what a relay lacks. The slowest cases take a relay's
// restart, up to four heartbeats of 2 s, and then down_after_s (6 s).
const soon = 14 * time.Second

// addEdges puts more edges into the western region, on hosts of their own. Viewers are offered all edges.
func addEdges(t *testing.T, f *testfleet.Site, count int) (hosts []string) {
	t.Helper()
	more := ""
	for n := range count {
		host := fmt.Sprintf("edge%d.west.example.com", n+2)
		hosts = append(hosts, host)
		f.Addr[host] = testproc.FreeAddr(t)
		f.Install(t, host)
		more += fmt.Sprintf(`, { "id": %q, "url": "https://%s/" }`, testfleet.NodeOf(host), f.Addr[host])
	}
	last := `"id": "west-edge1", "url": "https://` + f.Addr["edge1.west.example.com"] + `/" }`
	f.Rewrite(t, testfleet.Hosts[0], "fleet.json", last, last+more)
	f.Rewrite(t, testfleet.Hosts[0], "fleet.json", `{ "home"`, `{ "per_region": 100, "home"`)
	return hosts
}

// offeredEdges are the edges that a new viewer is sent to.
func offeredEdges(t *testing.T, f *testfleet.Site) []string {
	t.Helper()
	var v struct {
		Relays []struct{ ID string } `json:"viewer_relays"`
	}
	f.Must(t, "GET", "/v1/fleet", testfleet.OperatorKey, nil, &v)
	var ids []string
	for _, r := range v.Relays {
		ids = append(ids, strings.TrimSpace(r.ID))
	}
	return ids
}

// getPage is what a browser gets.
func getPage(t *testing.T, f *testfleet.Site, path string) string {
	t.Helper()
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.CA.Pool()}, DisableKeepAlives: true}}
	res, err := client.Get(f.API + path)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// wrongClock is between an agent and the API, and has the agent's beats say another time: programs
// made by Go read the clock of the kernel, which they share with all others here.
type wrongClock struct {
	*httptest.Server
	by atomic.Int64 // nanoseconds
}

func newWrongClock(t *testing.T, f *testfleet.Site) *wrongClock {
	t.Helper()
	to, err := url.Parse(f.API)
	if err != nil {
		t.Fatal(err)
	}
	c := new(wrongClock)
	proxy := &httputil.ReverseProxy{
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.CA.Pool()}},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			body, err := io.ReadAll(r.In.Body)
			var beat map[string]any
			if err == nil && json.Unmarshal(body, &beat) == nil && beat["at"] != nil {
				if at, err := time.Parse(time.RFC3339Nano, beat["at"].(string)); err == nil {
					beat["at"] = at.Add(time.Duration(c.by.Load()))
					body, _ = json.Marshal(beat)
				}
			}
			r.Out.Body, r.Out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		},
	}
	cert := f.CA.Server(t, "127.0.0.1")
	pair, err := tls.X509KeyPair(cert.CertPEM, cert.KeyPEM)
	if err != nil {
		t.Fatal(err)
	}
	c.Server = httptest.NewUnstartedServer(proxy)
	c.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	c.StartTLS()
	t.Cleanup(c.Close)
	return c
}
