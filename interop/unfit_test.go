package interop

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
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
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
	f := newFleet(t)
	hook := f.collectAlerts(t)
	port := func(host string) *admin.Client {
		return &admin.Client{URL: "http://" + f.addr[host+"127.0.0.1:4481"], Key: func() string { return controlAdmin }}
	}
	restart := func(host string) { // without its agent's notice, who would tell of that
		f.meters[host].signal(syscall.SIGSTOP)
		defer f.meters[host].signal(syscall.SIGCONT)
		p := f.relays[host]
		p.signal(syscall.SIGKILL)
		p.wait(20 * time.Second) // with the error that it was killed
		f.startRelay(t, host)
		eventually(t, "the relay is there again", func() error { _, err := port(host).State(t.Context()); return err })
	}
	write := func(host, name string, c *testcert.Cert) {
		for ext, text := range map[string][]byte{".key": c.KeyPEM, ".pem": c.CertPEM} {
			if err := os.WriteFile(f.path(host, "etc/moqmesh/tls/"+name+ext), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	old := func(host string, usage x509.ExtKeyUsage) *testcert.Cert {
		return f.ca.Issue(t, testcert.Request{CommonName: host, Names: []string{"127.0.0.1"}, NotAfter: time.Now().Add(-time.Minute), Usage: usage})
	}
	rename := func(from, to string) func(string) {
		return func(host string) {
			at := func(name string) string { return strings.Replace(name, "HOST", f.addr[host], 1) }
			f.rewrite(t, host, "relay.toml", `node = "https://`+at(from), `node = "https://`+at(to))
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
			f.rewrite(t, host, "meter.toml", from, to)
			f.meters[host].signal(syscall.SIGKILL)
			f.startMeter(t, host)
		}
	}
	wrong := f.clock(t)
	lacks := []lack{
		{reason: "no heartbeat", take: func(host string) { f.meters[host].signal(syscall.SIGKILL) }, mend: func(host string) { f.startMeter(t, host) }},
		{reason: "admin port not answering", take: func(host string) { f.relays[host].signal(syscall.SIGKILL) }, mend: func(host string) { f.startRelay(t, host) }},
		{reason: "wrong cluster.node", take: rename("HOST", f.addr["edge1.east.example.com"]), mend: rename(f.addr["edge1.east.example.com"], "HOST")},
		{
			reason: "nothing to pull from", take: func(host string) { write(host, "client", old(host, x509.ExtKeyUsageClientAuth)); restart(host) },
			mend: func(host string) { write(host, "client", f.ca.Client(t, host)); restart(host) },
		},
		{reason: "wrong cluster.node", take: rename("HOST", "edge1.west.exmaple.com"), mend: rename("edge1.west.exmaple.com", "HOST")},
		{reason: "clock is off", take: func(string) { wrong.by.Store(int64(-2 * time.Minute)) }, mend: func(string) { wrong.by.Store(0) }},
		{
			reason: "certificate is not valid", take: func(host string) { write(host, "relay", old(host, x509.ExtKeyUsageServerAuth)) },
			mend: func(host string) { write(host, "relay", f.ca.Server(t, "127.0.0.1")) },
		},
		{
			reason: "scope file out of date", take: func(host string) { // as on a disk that takes nothing
				scopes := f.path(host, "var/lib/moqmesh/scope.json")
				os.Remove(scopes)
				if err := os.MkdirAll(scopes+"/x", 0o700); err != nil {
					t.Fatal(err)
				}
				f.ask("POST", "/v1/accounts", controlOperator, map[string]any{}, nil)
			}, mend: func(host string) { os.RemoveAll(f.path(host, "var/lib/moqmesh/scope.json")) },
		},
		{
			reason: "scope file out of date", take: func(host string) { // the relay reads another one
				if out, err := exec.Command("cp", f.path(host, "var/lib/moqmesh/scope.json"), f.path(host, "var/lib/moqmesh/copy.json")).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				f.rewrite(t, host, "relay.toml", "/scope.json", "/copy.json")
				restart(host)
				f.ask("POST", "/v1/accounts", controlOperator, map[string]any{}, nil)
			}, mend: func(host string) { f.rewrite(t, host, "relay.toml", "/copy.json", "/scope.json"); restart(host) },
		},
		{reason: "takes no new viewers", take: cordon(true), mend: cordon(false), saturated: true},
		{
			reason: "too busy for new viewers", take: limit("mem_limit_mb = 5\nnode = ", "node = "), mend: limit("node = ", "mem_limit_mb = 5\nnode = "), saturated: true,
		},
	}
	hosts := f.addEdges(t, len(lacks))
	for _, host := range append(slices.Clone(fleetHosts[1:]), hosts...) { // whatever else this machine does
		f.rewrite(t, host, "relay.toml", "[internal]\n", "[admission]\nenabled = false\n[internal]\n")
	}
	for i, l := range lacks {
		if l.reason == "clock is off" {
			f.rewrite(t, hosts[i], "meter.toml", f.api, wrong.URL)
		}
	}
	f.rewrite(t, fleetHosts[0], "control.toml", "status_name", "calls_per_address = 0\nstatus_name") // it is asked all the time
	f.startControl(t)
	for _, host := range append(slices.Clone(fleetHosts[1:]), hosts...) {
		f.startMeter(t, host)
		f.startRelay(t, host)
	}
	f.awaitState(t, "up")

	want := make(map[string]string) // reasons by node
	since := make(map[string]time.Time)
	for i, l := range lacks {
		node := nodeOf(hosts[i])
		l.take(hosts[i])
		want[node], since[node] = l.reason, time.Now()
	}
	for node, at := range f.awaitReasons(t, want) {
		t.Logf("%s: seen after %v", want[node], at.Sub(since[node]).Round(time.Second/10))
		if took := at.Sub(since[node]); took > soon {
			t.Errorf("%s: seen after %v, want %v", want[node], took, soon)
		}
	}
	offered := f.offered(t)
	if !slices.Contains(offered, "east-edge1") || slices.ContainsFunc(offered, func(id string) bool { return want[id] != "" }) {
		t.Errorf("viewers are sent to %v", offered)
	}
	page := f.page(t, "/status")
	for i, l := range lacks {
		node, kind := nodeOf(hosts[i]), fleet.RelayDown
		if l.saturated {
			kind = fleet.RelaySaturated
		}
		if !strings.Contains(page, l.reason) {
			t.Errorf("the page does not say %q", l.reason)
		}
		eventually(t, "the operator is told of "+l.reason, func() error { return hook.has(kind, node, l.reason) })
	}

	for i, l := range lacks {
		l.mend(hosts[i])
		want[nodeOf(hosts[i])] = ""
	}
	f.awaitReasons(t, want)
	offered = f.offered(t)
	for node := range want {
		if !slices.Contains(offered, node) {
			t.Errorf("%s is mended, and viewers are sent to %v", node, offered)
		}
	}
	eventuallyWithin(t, soon, "the page says that all is mended", func() error {
		if !strings.Contains(f.page(t, "/status"), "All relays work") {
			return errNotYet
		}
		return nil
	})
}

// soon is how long it may take until everybody can read what a relay lacks. The slowest cases take a relay's
// restart, a heartbeat, and then down_after_s (6 s).
const soon = 13 * time.Second

// addEdges puts more edges into the western region, on hosts of their own. Viewers are offered all edges.
func (f *fleetSite) addEdges(t *testing.T, count int) (hosts []string) {
	t.Helper()
	more := ""
	for n := range count {
		host := fmt.Sprintf("edge%d.west.example.com", n+2)
		hosts = append(hosts, host)
		f.addr[host] = freeAddr(t)
		f.install(t, host)
		more += fmt.Sprintf(`, { "id": %q, "url": "https://%s/" }`, nodeOf(host), f.addr[host])
	}
	last := `"id": "west-edge1", "url": "https://` + f.addr["edge1.west.example.com"] + `/" }`
	f.rewrite(t, fleetHosts[0], "fleet.json", last, last+more)
	f.rewrite(t, fleetHosts[0], "fleet.json", `{ "home"`, `{ "per_region": 100, "home"`)
	return hosts
}

// awaitReasons waits until everybody may read why these relays cannot serve, and returns when that was
// first so of each; "" = it is up.
func (f *fleetSite) awaitReasons(t *testing.T, want map[string]string) (at map[string]time.Time) {
	t.Helper()
	at = make(map[string]time.Time)
	eventually(t, fmt.Sprint(want), func() error {
		var status struct {
			Regions []struct {
				Nodes []struct{ ID, Status, Reason string }
			}
		}
		if err := f.ask("GET", "/v1/status", "", nil, &status); err != nil {
			return err
		}
		var wrong []string
		for _, r := range status.Regions {
			for _, n := range r.Nodes {
				reason, asked := want[n.ID]
				if !asked {
					continue
				}
				if n.Reason != reason || reason == "" && n.Status != "up" {
					wrong = append(wrong, fmt.Sprintf("%s is %s: %q", n.ID, n.Status, n.Reason))
				} else if at[n.ID].IsZero() {
					at[n.ID] = time.Now()
				}
			}
		}
		if len(wrong) > 0 {
			return fmt.Errorf("%s", strings.Join(wrong, ", "))
		}
		return nil
	})
	return at
}

// offered are the edges that a new viewer is sent to.
func (f *fleetSite) offered(t *testing.T) []string {
	t.Helper()
	var v struct {
		Relays []struct{ ID string } `json:"viewer_relays"`
	}
	if err := f.ask("GET", "/v1/fleet", controlOperator, nil, &v); err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, r := range v.Relays {
		ids = append(ids, strings.TrimSpace(r.ID))
	}
	return ids
}

// page is what a browser gets.
func (f *fleetSite) page(t *testing.T, path string) string {
	t.Helper()
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.ca.Pool()}, DisableKeepAlives: true}}
	res, err := client.Get(f.api + path)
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

// alertLog notes the alerts that the operator gets.
type alertLog struct {
	mu     sync.Mutex
	alerts []fleet.Alert
}

// collectAlerts gives the API that is started later a webhook.
func (f *fleetSite) collectAlerts(t *testing.T) *alertLog {
	t.Helper()
	o := new(alertLog)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var a fleet.Alert
		if err := json.NewDecoder(r.Body).Decode(&a); err != nil {
			t.Errorf("an alert: %v", err)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.alerts = append(o.alerts, a)
	}))
	t.Cleanup(server.Close)
	file := f.path(fleetHosts[0], "run/credentials/moqmesh-control.service/alert-webhook.url")
	if err := os.WriteFile(file, []byte(server.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	return o
}

func (o *alertLog) has(kind fleet.AlertType, node, reason string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	var others []string
	for _, a := range o.alerts {
		if a.Type == kind && a.Node == node && strings.HasPrefix(a.Reason, reason) {
			return nil
		}
		if a.Node == node || a.Type == fleet.AlertsMore {
			others = append(others, fmt.Sprintf("%s: %s", a.Type, a.Reason))
		}
	}
	return fmt.Errorf("%w: of %s he was told %q", errNotYet, node, others)
}

// wrongClock is between an agent and the API, and has the agent's beats say another time: programs
// made by Go read the clock of the kernel, which they share with all others here.
type wrongClock struct {
	*httptest.Server
	by atomic.Int64 // nanoseconds
}

func (f *fleetSite) clock(t *testing.T) *wrongClock {
	t.Helper()
	to, err := url.Parse(f.api)
	if err != nil {
		t.Fatal(err)
	}
	c := new(wrongClock)
	proxy := &httputil.ReverseProxy{
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.ca.Pool()}},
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
	cert := f.ca.Server(t, "127.0.0.1")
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
