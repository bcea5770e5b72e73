// Package testrelay starts relays as processes, ours and the Rust ones, alone or in a mesh, with publishers and viewers.
package testrelay

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// Relay is a running relay. QUIC and HTTP share one port number, so that an http URL leads
// a browser to both.
type Relay struct {
	Kind
	Addr        string
	tcp, unix   string // of the plain listeners; nothing = none
	Fingerprint string // SHA-256 of its certificate, hex
	Process     *testproc.Process
	Only        []string // versions that it speaks with clients; nothing = its default
	Scheme      string   // over which our clients reach it; "" = moqt
	Host        Host     // where it runs; nil = where the test does
}

// Host is another machine than the test's.
type Host interface {
	Place(*exec.Cmd) // makes a program run there
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// place makes a program run where the relay does.
func (r *Relay) place(cmd *exec.Cmd) *exec.Cmd {
	if r.Host != nil {
		r.Host.Place(cmd)
	}
	return cmd
}

// client asks the relay from where it runs.
func (r *Relay) client() *http.Client {
	c := &http.Client{Timeout: 30 * time.Second}
	if r.Host != nil {
		c.Transport = &http.Transport{DialContext: r.Host.Dial, DisableKeepAlives: true}
	}
	return c
}

// Start starts a relay of the kind that the run is about and waits until it serves.
func Start(t *testing.T, c Config) *Relay {
	t.Helper()
	return StartKind(t, chosenKind(t), c)
}

// StartKind starts a relay of one kind and waits until it serves.
func StartKind(t *testing.T, k Kind, c Config) *Relay {
	t.Helper()
	c.Addr = testproc.FreeAddr(t)
	c.sockets(t)
	file := filepath.Join(t.TempDir(), "relay.toml")
	if err := os.WriteFile(file, []byte(k.Config(c)), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &Relay{Kind: k, Addr: c.Addr, tcp: c.tcp, unix: c.unix}
	r.Process = testproc.Start(t, "relay", exec.Command(k.Program(t), file))
	r.AwaitReady(t)
	return r
}

func (r *Relay) AwaitReady(t *testing.T) {
	t.Helper()
	testproc.Eventually(t, "relay ready", func() error {
		select {
		case <-r.Process.Exited:
			t.Fatalf("relay ended at start: %v", r.Process.Err)
		default:
		}
		_, err := r.Get("/health")
		return err
	})
	hash, err := r.Get("/certificate.sha256")
	if err != nil {
		t.Fatal(err)
	}
	r.Fingerprint = strings.TrimSpace(hash)
}

// Ours is a command of moqmesh for the relay.
func (r *Relay) Ours(t *testing.T, command string, args ...string) *exec.Cmd {
	t.Helper()
	all := []string{command, r.URL(cmp.Or(r.Scheme, "moqt")), "--tls-fingerprint", r.Fingerprint}
	for _, v := range r.Only {
		all = append(all, "--protocol", v)
	}
	return r.place(exec.CommandContext(t.Context(), testproc.Program(t, "moqmesh"), append(all, args...)...))
}

// URL is the relay's address for a scheme.
func (r *Relay) URL(scheme string) string {
	switch scheme {
	case "tcp":
		return "tcp://" + r.tcp + "/"
	case "unix":
		return "unix://" + r.unix
	}
	return scheme + "://" + r.Addr + "/"
}

// Get fetches a path over HTTP; any status but 200 is an error.
func (r *Relay) Get(path string) (string, error) {
	resp, err := r.client().Get("http://" + r.Addr + path)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 8<<20))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %.200s", path, resp.Status, body)
	}
	return string(body), err
}

// AwaitAnnounced waits until exactly this broadcast, or one below it, is announced.
func (r *Relay) AwaitAnnounced(t *testing.T, name string) {
	t.Helper()
	testproc.Eventually(t, name+" announced", func() error {
		names, err := r.Get("/announced")
		if err != nil {
			return err
		}
		for line := range strings.Lines(names) {
			if line = strings.TrimSpace(line); line == name || strings.HasPrefix(line, name+"/") {
				return nil
			}
		}
		return testproc.ErrNotYet
	})
}

// Offering returns a relay that offers the version: this one when it does so by default, a
// second one limited to it when it does so only on request. A version that another's relay
// lacks skips the cell.
func (r *Relay) Offering(t *testing.T, version string) *Relay {
	t.Helper()
	switch {
	case slices.Contains(r.Versions, version), slices.Contains(r.Drafts, version):
		return r
	case slices.Contains(r.OptIn, version):
		return Start(t, Config{Versions: []string{version}})
	}
	if Chosen() == "ours" {
		t.Fatalf("our relay does not serve %s", version)
	}
	testtool.NotApplicable(t, "the relay does not serve "+version)
	return nil
}
