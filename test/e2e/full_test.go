//go:build e2e && long

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// TestFullRelays has two viewers wait for ten minutes before relays that take nobody new: a
// page with the chooser, and a program that only makes the API's calls. Both keep their
// seats, of which there are no more, and play once a relay has room.
func TestFullRelays(t *testing.T) {
	const length = 10 * time.Minute
	b, f := testbrowser.Shared(t), startDemoFleet(t)
	f.openStream(t, 2)
	edges := []admin.Client{f.admin(t, "eu-edge"), f.admin(t, "us-edge")}
	cordon := func(on bool) {
		t.Helper()
		for _, e := range edges {
			if err := e.Cordon(t.Context(), on); err != nil {
				t.Fatal(err)
			}
		}
	}
	cordon(true)
	began := time.Now()
	p := b.OpenURL(t, "full", f.page(t))
	p.Says(t, "The stream is full, trying again in 2 s")
	plain := plainViewer{f: f}
	if err := plain.try(t); err == nil {
		t.Fatal("a full relay takes a viewer")
	}

	refusals := 1
	for tick := time.Tick(10 * time.Second); time.Since(began) < length; refusals++ {
		<-tick
		if err := plain.try(t); err == nil {
			t.Fatalf("a full relay takes a viewer after %v", time.Since(began))
		}
		testproc.EventuallyWithin(t, time.Second, "the page waits", func() error { return p.Status("The stream is full, trying again in ") })
		if status, answer := f.ask(t, "POST", "/v1/play/"+f.stream+"/admit", "", ""); status != http.StatusAccepted {
			t.Fatalf("somebody else gets a seat after %v: %d %s", time.Since(began), status, answer)
		}
	}
	p.Screenshot(t, "full-for-long")

	cordon(false)
	began = time.Now()
	testproc.Eventually(t, "the plain viewer plays", func() error { return plain.try(t) })
	t.Logf("refused %d times, renewed its token %d times, plays after %v", refusals, plain.renewed, time.Since(began))
	p.Says(t, "Live from ")
	t.Logf("the page plays after %v at most", time.Since(began))
}

// plainViewer asks the API for a seat once, and relays for pictures until one has them. It
// renews its token when that is about to expire.
type plainViewer struct {
	f       *demoFleet
	seat    descriptor
	renewed int
}

// descriptor is what the API answers to whom it seats.
type descriptor struct {
	Broadcast, Token string
	Relays           []testfleet.SeatRelay
	Expires          int64  `json:"expires_at"`
	Certificates     string `json:"relay_cert_sha256"`
}

// try asks each relay once.
func (v *plainViewer) try(t *testing.T) (err error) {
	t.Helper()
	path, key := "/v1/play/"+v.f.stream+"/admit", ""
	if v.seat.Token != "" {
		path, key = "/v1/tokens/refresh", v.seat.Token
	}
	if left := time.Until(time.Unix(v.seat.Expires, 0)); left < time.Minute {
		status, answer := v.f.ask(t, "POST", path, key, "")
		if status != http.StatusOK {
			t.Fatalf("%s, %v before the token expires: %d %s", path, left, status, answer)
		}
		if err := json.Unmarshal(answer, &v.seat); err != nil {
			t.Fatal(err)
		}
		if key != "" {
			v.renewed++
		}
	}
	for _, r := range v.seat.Relays {
		cmd := exec.Command(testproc.Program(t, "moqmesh"), "subscribe", r.URL, "--name", v.seat.Broadcast, "--track", "video", "--once", "--count", "5",
			"--timeout", "5s", "--tls-fingerprint", v.seat.Certificates)
		cmd.Env = append(os.Environ(), "MOQ_JWT="+v.seat.Token)
		out, one := cmd.CombinedOutput()
		if one == nil {
			return nil
		}
		err = errors.Join(err, fmt.Errorf("%s: %w: %s", r.ID, one, out))
	}
	return err
}

// demoFleet is what "moqmesh demo" runs, and a stream of its own there.
type demoFleet struct {
	dir, api string
	stream   string
}

func startDemoFleet(t *testing.T) *demoFleet {
	t.Helper()
	return demoFleetOf(t, exec.Command(testproc.Program(t, "moqmesh"), "demo", "--json"))
}

// demoFleetOf is startDemoFleet with a command line of its own.
func demoFleetOf(t *testing.T, cmd *exec.Cmd) *demoFleet {
	t.Helper()
	_, urls := startDemo(t, cmd)
	api, err := url.Parse(urls.API)
	if err != nil {
		t.Fatal(err)
	}
	return &demoFleet{dir: urls.Directory, api: "http://" + api.Host}
}

func (f *demoFleet) file(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(f.dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// admin reaches the admin port of a relay.
func (f *demoFleet) admin(t *testing.T, relay string) admin.Client {
	t.Helper()
	port := regexp.MustCompile(`\[admin\].*\nlisten = "(.*)"`).FindStringSubmatch(f.file(t, relay+".toml"))
	if port == nil {
		t.Fatalf("%s has no admin port", relay)
	}
	key := f.file(t, "admin.key")
	return admin.Client{URL: "http://" + port[1], Key: func() string { return key }}
}

func (f *demoFleet) ask(t *testing.T, method, path, key, body string) (status int, answer []byte) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, f.api+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if key != "" {
		req.Header.Set("Authorization", "Bearer "+key)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if answer, err = io.ReadAll(res.Body); err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, bytes.TrimSpace(answer)
}

// make asks for something new, which has to work.
func (f *demoFleet) make(t *testing.T, path, key, body string, into any) {
	t.Helper()
	status, answer := f.ask(t, "POST", path, key, body)
	if err := json.Unmarshal(answer, into); status/100 != 2 || err != nil {
		t.Fatalf("POST %s: %d %s", path, status, answer)
	}
}

// openStream makes a public stream with so many seats, and publishes pictures there.
func (f *demoFleet) openStream(t *testing.T, seats int) {
	t.Helper()
	var account struct{ Key string }
	var stream struct{ ID string }
	var to struct {
		URL, Broadcast, Token string
		Certificate           string `json:"relay_cert_sha256"`
	}
	f.make(t, "/v1/accounts", f.file(t, "operator.key"), `{}`, &account)
	f.make(t, "/v1/streams", account.Key, fmt.Sprintf(`{"namespace":"long","public":true,"seats":%d}`, seats), &stream)
	f.make(t, "/v1/tokens/publisher", account.Key, fmt.Sprintf(`{"stream":%q,"ttl_s":7200}`, stream.ID), &to)
	f.stream = stream.ID
	dir := t.TempDir()
	settings, jwt := filepath.Join(dir, "publisher.toml"), filepath.Join(dir, "jwt")
	for name, text := range map[string]string{
		jwt: to.Token, settings: fmt.Sprintf("url = %q\nbroadcast = %q\ntoken_file = %q\ntls_fingerprints = [%q]\n", to.URL, to.Broadcast, jwt, to.Certificate),
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	testproc.Eventually(t, "the relays know the account", func() error {
		return testproc.Start(t, "publisher", exec.Command(testproc.Program(t, "moqmesh"), "demo-publisher", settings)).Stays(3 * time.Second)
	})
}

// page serves the demo's page for the stream.
func (f *demoFleet) page(t *testing.T) string {
	t.Helper()
	p := demo.Page{API: f.api, Stream: f.stream, Connect: []string{f.api}}
	for _, relay := range []string{"eu-edge", "us-edge"} {
		at := regexp.MustCompile(`\[listen\]\nbind = "(.*)"`).FindStringSubmatch(f.file(t, relay+".toml"))
		if at == nil {
			t.Fatalf("%s does not listen", relay)
		}
		p.Connect = append(p.Connect, "https://"+at[1])
	}
	h, err := p.Handler()
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}
