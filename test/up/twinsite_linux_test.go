//go:build e2e

package up

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
)

// commonName is the name that both servers share.
const commonName = "live.example.com"

// twinSite is two servers, a relay, and a host with PostgreSQL and the bucket. Each has a link to all others and to desk.
type twinSite struct {
	*namedSite
	a, b, edge, data *twinHost

	mu     sync.Mutex
	alerts []fleet.Alert // those that the webhook has got, and the test has not taken
}

type twinHost struct {
	*testnet.Host
	*upMachine
	name  string
	links []*testnet.Link
}

// newTwinSite starts the first server on its own, and moves its data to PostgreSQL and the bucket.
func newTwinSite(t *testing.T) *twinSite {
	labels, names := []string{"a", "b", "edge", "data"}, map[string]string{commonName: "10.7.0.1"}
	for i, label := range labels {
		names[label+".example.com"] = fmt.Sprintf("10.7.0.%d", i+1)
	}
	s := &twinSite{namedSite: newNamedSite(t, names, nil)}
	s.writeEtc("/etc/host.conf", "multi on\n") // otherwise glibc returns only the first address of a name
	var all []*twinHost
	for _, label := range labels {
		h := &twinHost{name: label + ".example.com", upMachine: newUpMachine(t)}
		h.Host = testnet.NewHost(t, label, names[h.name])
		h.links = append(h.links, testnet.Join(t, h.Host, s.desk, 0))
		for _, other := range all {
			link := testnet.Join(t, h.Host, other.Host, 0)
			h.links, other.links = append(h.links, link), append(other.links, link)
		}
		all = append(all, h)
	}
	s.a, s.b, s.edge, s.data = all[0], all[1], all[2], all[3]
	database := testpostgres.At(s.data.Addr, testpostgres.StartOn(t, s.data.Host).Database())
	bucket := tests3.StartOn(t, s.data.Host, s.data.Addr)

	webhook := t.TempDir() + "/alerts.url"
	if err := os.WriteFile(webhook, []byte(testnet.Serve(t, s.desk.Listen(t), http.HandlerFunc(s.receiveAlert))), 0o600); err != nil {
		t.Fatal(err)
	}
	writeWithFolder(t, s.a.dir+"/up.toml", fmt.Sprintf("[control]\noperator_alert_url_file = %q\n", webhook))
	s.launch(s.a.Host, s.a.upMachine, "up", commonName)
	s.awaitReady(s.a.upMachine)
	s.run(s.a, "move", "--postgres", database, "--s3-url", bucket.URL("live"), "--s3-access-key", tests3.AccessKey, "--s3-secret-key", tests3.SecretKey)
	return s
}

// run runs "moqmesh" with a host's state folder to its end, and returns its output.
func (s *twinSite) run(h *twinHost, args ...string) string {
	s.t.Helper()
	return string(testproc.Run(s.t, args[0], s.on(h.Host, h.command(s.t, args...))))
}

// join runs the command that another host has printed, and waits until it is ready.
func (s *twinSite) join(h *twinHost, command string) {
	s.t.Helper()
	s.launch(h.Host, h.upMachine, strings.Fields(command)[1:]...)
	s.awaitReady(h.upMachine)
}

func (s *twinSite) joinRelay() {
	s.join(s.edge, s.run(s.a, "fleet", "invite", "--name", s.edge.name))
}

func (s *twinSite) joinSecondServer() {
	s.run(s.a, "up", "--reload", "--own-name", s.a.name)
	s.join(s.b, s.run(s.a, "server", "invite", s.b.name))
	if s.b.Ingest != s.a.Ingest || s.b.API != s.a.API || s.b.OperatorKey != s.a.OperatorKey || s.b.AccountKey != s.a.AccountKey {
		s.t.Errorf("the first server has printed %+v, and the second %+v", s.a.Summary, s.b.Summary)
	}
	if log := golden.Read(s.t, s.b.LogPath); strings.Contains(log, "Requesting a certificate for "+commonName) {
		s.t.Errorf("the second server has ordered the certificate that the first has:\n%s", log)
	}
	s.resolveTo(s.a, s.b)
}

// resolveTo gives the common name the addresses of some servers, in that order. Running programs see that too, since the file
// is changed in place.
func (s *twinSite) resolveTo(servers ...*twinHost) {
	s.publishNames(commonName)
	hosts := golden.Read(s.t, s.etc+"/hosts")
	for _, h := range servers {
		hosts += h.Addr + " " + commonName + "\n"
	}
	s.writeEtc("/etc/hosts", hosts)
}

func (h *twinHost) cut() {
	for _, link := range h.links {
		link.Cut()
	}
}

func (h *twinHost) mend() {
	for _, link := range h.links {
		link.Mend()
	}
}

// transport leads every request from desk to one host, and verifies its certificate.
func (s *twinSite) transport(to *twinHost) http.RoundTripper {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.roots))
	return &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return s.desk.Dial(ctx, network, to.Addr+":443")
		},
	}
}

// api returns a client of one server's API, under the common name.
func (s *twinSite) api(at *twinHost, key string) *controlapi.Client {
	return &controlapi.Client{Base: &url.URL{Scheme: "https", Host: commonName, Path: "/"}, Key: key, Transport: s.transport(at)}
}

// awaitAt repeats a GET at one server until it succeeds, and returns the body.
func (s *twinSite) awaitAt(at *twinHost, address string) (body []byte) {
	s.t.Helper()
	client := http.Client{Transport: s.transport(at), Timeout: time.Minute}
	testproc.Eventually(s.t, "an answer of "+at.name, func() error {
		res, err := client.Get(address)
		if err != nil {
			return err
		}
		defer func() { _ = res.Body.Close() }()
		if body, err = io.ReadAll(res.Body); err == nil && res.StatusCode != http.StatusOK {
			err = fmt.Errorf("%.60s: %d %.300s", address, res.StatusCode, body)
		}
		return err
	})
	return body
}

func (s *twinSite) receiveAlert(_ http.ResponseWriter, r *http.Request) {
	var alert fleet.Alert
	if err := json.NewDecoder(r.Body).Decode(&alert); err != nil {
		return // its sender was cut off
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.alerts = append(s.alerts, alert)
}

// takeAlert reports whether the webhook has got an alert, and if so forgets all that it has got.
func (s *twinSite) takeAlert(kind, node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := slices.ContainsFunc(s.alerts, func(a fleet.Alert) bool { return string(a.Type) == kind && a.Node == node })
	if found {
		s.alerts = nil
	}
	return found
}
