package interop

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

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// kind is an implementation of the relay: what changes from one to another.
type kind struct {
	// program finds the executable, building it when it is ours.
	program func(*testing.T) string
	// config is the file that starts it.
	config func(relayConfig) string
	// versions are the moq-lite versions it speaks by default; optIn those it speaks when told to.
	versions, optIn []string
	newest          int      // draft of moq-transport in which our client gets all from it; 14 and later
	drafts          []string // those in which @moq/net gets all from it
}

// relayConfig is what a cell may choose about its relay.
type relayConfig struct {
	versions []string // nothing = the relay's own default
	public   string   // pattern of what anybody may do; nothing = everything
	timeout  string   // of handshake and SETUP; nothing = the default
	drain    string   // how long sessions may stay at shutdown; nothing = the default
	full     bool     // our relay takes no viewers
	addr     string   // UDP and TCP, chosen by startRelay
	tcp      string   // plain qmux over TCP, chosen by startRelay
	unix     string   // the same over a Unix socket, chosen by startRelay
}

var kinds = map[string]kind{
	"ours": {
		program:  func(t *testing.T) string { return ourProgram(t, "moqmesh-relay") },
		config:   ourConfig,
		versions: released(1, 6),
		newest:   22,
		drafts:   drafts(14, 22),
		optIn:    []string{"moq-lite-06-wip", "moq-lite-07-wip"},
	},
	"rust": {
		newest:   22,
		program:  func(t *testing.T) string { return peer(t, "moq-relay") },
		config:   newerConfig,
		versions: released(1, 6),
		optIn:    []string{"moq-lite-07-wip"},
	},
	"rust-0.14.12": {
		program:  func(t *testing.T) string { return peer(t, "moq-relay-0.14.12") },
		config:   olderConfig,
		versions: released(1, 5),
		optIn:    []string{"moq-lite-06-wip"},
	},
}

// released names the moq-lite versions of a range, both ends included.
func released(from, to int) (names []string) {
	for v := from; v <= to; v++ {
		names = append(names, fmt.Sprintf("moq-lite-%02d", v))
	}
	return names
}

// ourConfig lets in viewers however busy the machine is, but where the relay is to be full.
func ourConfig(c relayConfig) string {
	if c.full {
		return newerConfig(c)
	}
	return newerConfig(c) + "[admission]\nenabled = false\n"
}

// newerConfig is a file in the dialect of moq-relay 0.17.
func newerConfig(c relayConfig) string {
	var b strings.Builder
	if c.drain != "" {
		fmt.Fprintf(&b, "drain_timeout = %q\n", c.drain)
	}
	fmt.Fprintf(&b, "[listen]\nbind = %q\ntls.generate = [\"localhost\"]\n", c.addr)
	if c.tcp != "" {
		fmt.Fprintf(&b, "tcp.bind = %q\nunix.bind = %q\n", c.tcp, c.unix)
	}
	if len(c.versions) > 0 {
		fmt.Fprintf(&b, "version = [%s]\n", quoted(c.versions))
	}
	if c.timeout != "" {
		fmt.Fprintf(&b, "timeout = %q\n", c.timeout)
	}
	public := "**"
	if c.public != "" {
		public = c.public
	}
	fmt.Fprintf(&b, "[web.http]\nlisten = %q\n[auth]\npublic = %q\n", c.addr, public)
	if c.full { // by the least that it does, and for good
		b.WriteString("[admission]\nbusy = 1e-9\nbusy_for = \"0s\"\nclear = 1e-12\nclear_for = \"1h\"\n")
	}
	return b.String()
}

// olderConfig is a file in the dialect of moq-relay 0.14.
func olderConfig(c relayConfig) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[server]\nbind = %q\ntls.generate = [\"localhost\"]\n", c.addr)
	if c.tcp != "" {
		fmt.Fprintf(&b, "tcp.bind = %q\nunix.bind = %q\n", c.tcp, c.unix)
	}
	if len(c.versions) > 0 {
		fmt.Fprintf(&b, "version = [%s]\n", quoted(c.versions))
	}
	fmt.Fprintf(&b, "[web.http]\nlisten = %q\n[auth]\npublic = %q\n", c.addr, strings.TrimSuffix(c.public, "/**"))
	return b.String()
}

func quoted(names []string) string {
	return `"` + strings.Join(names, `", "`) + `"`
}

// relay is a running relay. QUIC and HTTP share one port number, so that an http URL leads
// a browser to both.
type relay struct {
	kind
	addr        string
	tcp, unix   string // of the plain listeners; nothing = none
	fingerprint string // SHA-256 of its certificate, hex
	process     *process
	only        []string // versions that it speaks with clients; nothing = its default
	scheme      string   // over which our clients reach it; "" = moqt
	host        host     // where it runs; nil = where the test does
}

// host is another machine than the test's.
type host interface {
	Place(*exec.Cmd) // makes a program run there
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// place makes a program run where the relay does.
func (r *relay) place(cmd *exec.Cmd) *exec.Cmd {
	if r.host != nil {
		r.host.Place(cmd)
	}
	return cmd
}

// client asks the relay from where it runs.
func (r *relay) client() *http.Client {
	c := &http.Client{Timeout: 30 * time.Second}
	if r.host != nil {
		c.Transport = &http.Transport{DialContext: r.host.Dial, DisableKeepAlives: true}
	}
	return c
}

// startRelay starts a relay of the kind that the run is about and waits until it serves.
func startRelay(t *testing.T, c relayConfig) *relay {
	t.Helper()
	return startKind(t, chosenKind(t), c)
}

// startKind starts a relay of one kind and waits until it serves.
func startKind(t *testing.T, k kind, c relayConfig) *relay {
	t.Helper()
	c.addr = freeAddr(t)
	c.sockets(t)
	file := filepath.Join(t.TempDir(), "relay.toml")
	if err := os.WriteFile(file, []byte(k.config(c)), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &relay{kind: k, addr: c.addr, tcp: c.tcp, unix: c.unix}
	cmd := exec.Command(k.program(t), file)
	if c.full {
		cmd.Env = append(os.Environ(), "MOQ_ADMISSION=true")
	}
	r.process = start(t, "relay", cmd)
	r.awaitReady(t)
	return r
}

func (r *relay) awaitReady(t *testing.T) {
	t.Helper()
	eventually(t, "relay ready", func() error {
		select {
		case <-r.process.exited:
			t.Fatalf("relay ended at start: %v", r.process.err)
		default:
		}
		_, err := r.get("/health")
		return err
	})
	hash, err := r.get("/certificate.sha256")
	if err != nil {
		t.Fatal(err)
	}
	r.fingerprint = strings.TrimSpace(hash)
}

// ours is a command of moqmesh for the relay.
func (r *relay) ours(t *testing.T, command string, args ...string) *exec.Cmd {
	t.Helper()
	all := []string{command, r.url(cmp.Or(r.scheme, "moqt")), "--tls-fingerprint", r.fingerprint}
	for _, v := range r.only {
		all = append(all, "--protocol", v)
	}
	return r.place(exec.CommandContext(t.Context(), ourProgram(t, "moqmesh"), append(all, args...)...))
}

// sockets chooses where the plain listeners are.
func (c *relayConfig) sockets(t *testing.T) {
	t.Helper()
	dir, err := os.MkdirTemp("", "moq") // a socket's path has to be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	c.tcp, c.unix = freeAddr(t), filepath.Join(dir, "relay.sock")
}

// url is the relay's address for a scheme.
func (r *relay) url(scheme string) string {
	switch scheme {
	case "tcp":
		return "tcp://" + r.tcp + "/"
	case "unix":
		return "unix://" + r.unix
	}
	return scheme + "://" + r.addr + "/"
}

// get fetches a path over HTTP; any status but 200 is an error.
func (r *relay) get(path string) (string, error) {
	resp, err := r.client().Get("http://" + r.addr + path)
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

// awaitAnnounced waits until exactly this broadcast, or one below it, is announced.
func (r *relay) awaitAnnounced(t *testing.T, name string) {
	t.Helper()
	eventually(t, name+" announced", func() error {
		names, err := r.get("/announced")
		if err != nil {
			return err
		}
		for line := range strings.Lines(names) {
			if line = strings.TrimSpace(line); line == name || strings.HasPrefix(line, name+"/") {
				return nil
			}
		}
		return errNotYet
	})
}

// chosenRelay names the relay under test, by MOQMESH_INTEROP_RELAY.
func chosenRelay() string { return cmp.Or(os.Getenv("MOQMESH_INTEROP_RELAY"), "ours") }

func chosenKind(t *testing.T) kind {
	t.Helper()
	k, ok := kinds[chosenRelay()]
	if !ok {
		t.Fatalf("MOQMESH_INTEROP_RELAY=%q: want ours, rust or rust-0.14.12", chosenRelay())
	}
	return k
}

// offering returns a relay that offers the version: this one when it does so by default, a
// second one limited to it when it does so only on request. A version that another's relay
// lacks skips the cell.
func (r *relay) offering(t *testing.T, version string) *relay {
	t.Helper()
	switch {
	case slices.Contains(r.versions, version), slices.Contains(r.drafts, version):
		return r
	case slices.Contains(r.optIn, version):
		return startRelay(t, relayConfig{versions: []string{version}})
	}
	if chosenRelay() == "ours" {
		t.Fatalf("our relay does not serve %s", version)
	}
	testtool.NotApplicable(t, "the relay does not serve "+version)
	return nil
}
