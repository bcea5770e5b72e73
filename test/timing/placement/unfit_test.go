//go:build timing

package placement

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// lack is what keeps an edge from serving.
type lack struct {
	reason     string
	prepare    func(*testfleet.Relay) // prepare changes settings before the first start; it may be nil
	take, mend func(*testfleet.Relay)
	saturated  bool // it is there, and has no room
}

const lackCount = 11

// lacksOf returns the ways to make an edge of a fleet unfit.
func lacksOf(t *testing.T, f *testfleet.Fleet) [lackCount]lack {
	type edge = *testfleet.Relay
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	kill := func(p *testfleet.Part) {
		p.Signal(syscall.SIGKILL)
		_ = p.Wait(testproc.Timeout) // with the error that it was killed
	}
	restart := func(r edge, changes testfleet.Settings) { // without its agent's notice, who would tell of that
		r.Agent.Signal(syscall.SIGSTOP)
		defer r.Agent.Signal(syscall.SIGCONT)
		kill(r.Part)
		r.Set(changes)
		f.Start(t, r.Part)
	}
	rename := func(r edge, url string) { restart(r, testfleet.Settings{"cluster.node": url}) }
	limitMemory := func(r edge, megabytes any) {
		kill(r.Agent)
		r.Agent.Set(testfleet.Settings{"mem_limit_mb": megabytes})
		f.Start(t, r.Agent)
	}
	renewClientCertificate := func(r edge, expires time.Time) {
		r.IssueCertificate(t, testfleet.ClientCertificate, expires)
		restart(r, nil)
	}
	addAccount := func() { // which changes the scope file
		f.Must(t, "POST", "/v1/accounts", testfleet.OperatorKey, map[string]any{}, nil)
	}
	past, tomorrow := time.Now().Add(-time.Minute), time.Now().AddDate(0, 0, 1)
	wrong := newWrongClock(t, f)
	return [...]lack{{
		reason: "no heartbeat",
		take:   func(r edge) { kill(r.Agent) },
		mend:   func(r edge) { f.Start(t, r.Agent) },
	}, {
		reason: "admin port not answering",
		take:   func(r edge) { kill(r.Part) },
		mend:   func(r edge) { f.Start(t, r.Part) },
	}, {
		reason: "wrong cluster.node",
		take:   func(r edge) { rename(r, f.Relay("east-edge1").PublicURL()) },
		mend:   func(r edge) { rename(r, r.PublicURL()) },
	}, {
		reason: "nothing to pull from",
		take:   func(r edge) { renewClientCertificate(r, past) },
		mend:   func(r edge) { renewClientCertificate(r, tomorrow) },
	}, {
		reason: "wrong cluster.node",
		take:   func(r edge) { rename(r, "https://edge1.wset.example.com/") },
		mend:   func(r edge) { rename(r, r.PublicURL()) },
	}, {
		reason:  "clock is off",
		prepare: func(r edge) { r.Agent.Set(testfleet.Settings{"api.url": wrong.URL}) },
		take:    func(edge) { wrong.by.Store(int64(-2 * time.Minute)) },
		mend:    func(edge) { wrong.by.Store(0) },
	}, {
		reason: "certificate is not valid",
		take:   func(r edge) { r.IssueCertificate(t, testfleet.ServerCertificate, past) },
		mend:   func(r edge) { r.IssueCertificate(t, testfleet.ServerCertificate, tomorrow) },
	}, {
		reason: "scope file out of date",
		take: func(r edge) { // as on a disk that takes nothing
			check(os.Remove(r.ScopeFile()))
			check(os.MkdirAll(r.ScopeFile()+"/x", 0o700))
			addAccount()
		},
		mend: func(r edge) { check(os.RemoveAll(r.ScopeFile())) },
	}, {
		reason: "scope file out of date",
		take: func(r edge) { // the relay reads another one
			scopes, err := os.ReadFile(r.ScopeFile())
			check(err)
			f.Write(t, "copy.json", string(scopes))
			restart(r, testfleet.Settings{"auth.scope_file": "copy.json"})
			addAccount()
		},
		mend: func(r edge) { restart(r, testfleet.Settings{"auth.scope_file": r.ScopeFile()}) },
	}, {
		reason: "takes no new viewers", saturated: true,
		take: func(r edge) { r.Cordon(t, true) },
		mend: func(r edge) { r.Cordon(t, false) },
	}, {
		reason: "too busy for new viewers", saturated: true,
		// The API judges by memory only if the relay has no verdict.
		prepare: func(r edge) { r.Set(testfleet.Settings{"admission.enabled": false}) },
		take:    func(r edge) { limitMemory(r, 5) },
		mend:    func(r edge) { limitMemory(r, nil) },
	}}
}

// TestRelaysThatCannotServe takes from edges what they need to serve, from each another thing. Everybody may soon read
// why, the operator is told, and viewers are sent elsewhere; what is mended is offered again.
func TestRelaysThatCannotServe(t *testing.T) {
	f := testfleet.New(t, testfleet.Options{TLS: true, Edges: 1, Regions: []testfleet.Region{{ID: "west", Edges: 1 + lackCount}}})
	f.SetFleetFile(t, testfleet.Settings{"per_region": 100})             // viewers are offered all edges
	f.Client.Transport = &testfleet.Crowd{Transport: f.Client.Transport} // the API is asked all the time
	hook := f.CollectAlerts(t)
	lacks := lacksOf(t, f)
	edges := f.Edges[2:] // the first edge of each region stays fit
	for i, l := range lacks {
		if l.prepare != nil {
			l.prepare(edges[i])
		}
	}
	f.StartAll(t)

	want := make(map[string]string) // reasons by node
	since := make(map[string]time.Time)
	for i, l := range lacks {
		node := edges[i].ID()
		l.take(edges[i])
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
		node, kind := edges[i].ID(), fleet.RelayDown
		if l.saturated {
			kind = fleet.RelaySaturated
		}
		if !strings.Contains(page, l.reason) {
			t.Errorf("the page does not say %q", l.reason)
		}
		hook.Await(t, kind, node, l.reason)
	}

	for i, l := range lacks {
		l.mend(edges[i])
		want[edges[i].ID()] = ""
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

// offeredEdges are the edges that a new viewer is sent to.
func offeredEdges(t *testing.T, f *testfleet.Fleet) []string {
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
func getPage(t *testing.T, f *testfleet.Fleet, path string) string {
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

func newWrongClock(t *testing.T, f *testfleet.Fleet) *wrongClock {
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
