package acme

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testdisk"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// host is a program with certificates that renew themselves. It stands for both ports that an authority connects to.
type host struct {
	*Manager
	https, http net.Listener
	log         *testlog.Log
	stop        func()
}

// newHost makes a host that does not run yet.
func newHost(t *testing.T, a *testacme.Authority, folder string, names ...string) *host {
	t.Helper()
	h := &host{log: new(testlog.Log), stop: func() {}}
	h.Manager = New(Config{
		Authority: certs.Authority{Directory: a.Directory, Root: a.Root, Folder: folder, Email: "admin@relay.example"},
		Names:     names, Period: 100 * time.Millisecond, Log: slog.New(slog.NewTextHandler(h.log, nil)),
	})
	store, err := certs.New(certs.Config{Managed: h.Manager, Web: true})
	if err != nil {
		t.Fatal(err)
	}
	h.https, h.http = serve(t, store.TLS("http/1.1"), http.NotFoundHandler()), serve(t, nil, h.Handler(http.NotFoundHandler()))
	return h
}

func serve(t *testing.T, secure *tls.Config, handler http.Handler) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	srv, over := &http.Server{Handler: handler, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}, make(chan struct{})
	on := ln
	if secure != nil {
		on = tls.NewListener(ln, secure)
	}
	go func() { defer close(over); srv.Serve(on) }()
	t.Cleanup(func() { srv.Close(); <-over })
	return ln
}

// run loads and runs the host for the length of the test, or until stop.
func (h *host) run(t *testing.T) {
	t.Helper()
	if err := h.Load(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() { defer close(over); h.Run(ctx) }()
	h.stop = func() { cancel(); <-over }
	t.Cleanup(func() {
		h.stop()
		if t.Failed() {
			t.Logf("the host's log:\n%s", h.log)
		}
	})
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(time.Minute); !ok(); <-tick.C {
		if time.Now().After(deadline) {
			t.Fatalf("never: %s", what)
		}
	}
}

// shown is the certificate that the host shows for a name, once a client trusts it.
func (h *host) shown(t *testing.T, a *testacme.Authority, name string) (sha256 string) {
	t.Helper()
	trust := &tls.Config{RootCAs: a.Issuers(t), ServerName: name}
	eventually(t, "a certificate for "+name, func() bool {
		c, err := tls.Dial("tcp", h.https.Addr().String(), trust)
		if err != nil {
			return false
		}
		defer c.Close()
		sha256 = certs.Fingerprint(c.ConnectionState().PeerCertificates[0].Raw)
		return true
	})
	return sha256
}

func (h *host) start(t *testing.T, a *testacme.Authority) {
	t.Helper()
	a.Start(t, testacme.Port(h.http.Addr()), testacme.Port(h.https.Addr()))
}

// unused is a port at which nobody listens.
const unused = 1

func TestObtain(t *testing.T) {
	for _, tt := range []struct {
		name      string
		http, tls bool
	}{{"tls-alpn-01", false, true}, {"http-01", true, false}} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a, dir := testacme.New(t), filepath.Join(t.TempDir(), "certificates")
			h := newHost(t, a, dir, "relay.example", "Other.Relay.Example")
			httpPort, tlsPort := unused, unused
			if tt.http {
				httpPort = testacme.Port(h.http.Addr())
			}
			if tt.tls {
				tlsPort = testacme.Port(h.https.Addr())
			}
			a.Start(t, httpPort, tlsPort)
			h.run(t)
			h.shown(t, a, "relay.example")
			h.shown(t, a, "other.relay.example")
			h.stop()
			files, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			var names []string
			for _, f := range files {
				info, err := f.Info()
				if err != nil || info.Mode().Perm() != 0o600 {
					t.Errorf("%s: mode %v, %v, want 0600", f.Name(), info.Mode(), err)
				}
				names = append(names, f.Name())
			}
			if got := strings.Join(names, " "); got != "account.key lock other.relay.example.pem relay.example.pem" {
				t.Errorf("the folder holds %s", got)
			}
		})
	}
}

// Certificates are replaced while connections go on.
func TestRenew(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	a := testacme.New(t)
	a.Life = 8 * time.Second
	h := newHost(t, a, t.TempDir(), "relay.example")
	h.start(t, a)
	h.run(t)
	first := h.shown(t, a, "relay.example")
	c, err := tls.Dial("tcp", h.https.Addr().String(), &tls.Config{InsecureSkipVerify: true, ServerName: "relay.example"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	eventually(t, "another certificate", func() bool { return h.shown(t, a, "relay.example") != first })
	io.WriteString(c, "GET / HTTP/1.1\r\nHost: relay.example\r\n\r\n")
	if n, err := c.Read(make([]byte, 100)); n == 0 {
		t.Errorf("the connection has not survived the renewal: %v", err)
	}
}

// An authority that is down is waited for, with the certificate of an earlier run if there is one.
func TestAuthorityIsDown(t *testing.T) {
	t.Parallel()
	a, dir := testacme.New(t), t.TempDir()
	h := newHost(t, a, dir, "relay.example")
	h.run(t)
	eventually(t, "the log says why", func() bool {
		log := h.log.String()
		return strings.Contains(log, "no certificate; will retry") && strings.Contains(log, "connection refused")
	})
	eventually(t, "the failure is reported", func() bool { return strings.Contains(fmt.Sprint(h.Failure()), "relay.example: ") })
	h.start(t, a)
	first := h.shown(t, a, "relay.example")
	eventually(t, "the failure is over", func() bool { return h.Failure() == nil })
	h.stop()
	a.Stop()
	next := newHost(t, a, dir, "relay.example")
	if err := next.Load(); err != nil {
		t.Fatal(err)
	}
	if all := next.Certificates(); len(all) != 1 || certs.Fingerprint(all[0].Leaf.Raw) != first {
		t.Errorf("%d certificates while the authority is down, want the kept one", len(all))
	}
}

// A name that the authority refuses costs the others nothing, and is not asked for again soon.
func TestWrongName(t *testing.T) {
	t.Parallel()
	a, dir := testacme.New(t), t.TempDir()
	h := newHost(t, a, dir, "gone.example", "relay.example")
	h.start(t, a)
	h.run(t)
	h.shown(t, a, "relay.example")
	if log := h.log.String(); strings.Count(log, "will retry") != 1 || !strings.Contains(log, "name=gone.example") || !strings.Contains(log, "wait=30m0s") {
		t.Error("the log does not tell about the refusal, once")
	}
	if n := len(folder(dir).refused("gone.example")); n != 1 {
		t.Errorf("%d refusals are kept for the next start, want 1", n)
	}
}

func TestExternalAccount(t *testing.T) {
	t.Parallel()
	a := testacme.New(t)
	a.Keys = map[string]string{"kid-1": "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"}
	h := newHost(t, a, t.TempDir(), "relay.example")
	root, err := os.ReadFile(a.Root)
	if err != nil {
		t.Fatal(err)
	}
	h.cfg.KeyID, h.cfg.KeyFile, h.cfg.Root = "kid-1", filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "root")
	for name, content := range map[string]string{h.cfg.KeyFile: a.Keys["kid-1"], h.cfg.Root: string(root)} {
		if err := os.WriteFile(name, []byte("\ufeff"+content+"\r\n"), 0o600); err != nil { // as Notepad saves it
			t.Fatal(err)
		}
	}
	h.start(t, a)
	h.run(t)
	h.shown(t, a, "relay.example")
}

// Two programs that share the folder have one certificate, and either answers when the other is checked.
func TestSharedFolder(t *testing.T) {
	t.Parallel()
	a, dir := testacme.New(t), t.TempDir()
	h, other := newHost(t, a, dir, "relay.example"), newHost(t, a, dir, "relay.example")
	h.start(t, a)
	other.run(t) // the authority connects to the first one
	eventually(t, "a certificate", func() bool { return len(other.Certificates()) == 1 })
	h.run(t)
	if h.shown(t, a, "relay.example") != other.shown(t, a, "relay.example") {
		t.Error("each has a certificate of its own")
	}
}

// A certificate that could not be kept is not asked for.
func TestFullDisk(t *testing.T) {
	if !testdisk.Alone(t) {
		return
	}
	a, dir := testacme.New(t), t.TempDir()
	h := newHost(t, a, dir, "relay.example")
	h.start(t, a)
	lift := testdisk.Limit(t, room/2)
	defer lift()
	h.run(t)
	eventually(t, "the log says why", func() bool { return strings.Contains(h.log.String(), "file too large") })
	if _, err := os.Stat(filepath.Join(dir, "account.key")); err == nil {
		t.Error("the authority was asked")
	}
	lift()
	h.shown(t, a, "relay.example")
}

// Whoever has tried an authority's staging service and then names the real one gets its certificate at once.
func TestAnotherAuthority(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for range 2 {
		a := testacme.New(t)
		h := newHost(t, a, dir, "relay.example")
		h.start(t, a)
		h.run(t)
		h.shown(t, a, "relay.example")
		h.stop()
	}
}

// What an authority sends is checked before it replaces the certificate that is kept.
func TestUnusableCertificate(t *testing.T) {
	f, ca := folder(t.TempDir()), testcert.NewCA(t, "authority")
	good, other := ca.Server(t, "relay.example"), ca.Server(t, "other.example")
	for i, pair := range [][2][]byte{{good.CertPEM, good.KeyPEM}, {other.CertPEM, other.KeyPEM}, {good.CertPEM, other.KeyPEM}, {nil, good.KeyPEM}} {
		keep, drop, err := f.reserve("relay.example", "https://acme.example/dir")
		if err != nil {
			t.Fatal(err)
		}
		if err := keep(pair[0], pair[1]); (err == nil) != (i == 0) {
			t.Errorf("keep pair %d: %v", i, err)
		}
		drop()
		if _, _, err := f.read("relay.example"); err != nil {
			t.Errorf("after pair %d: %v", i, err)
		}
	}
}
