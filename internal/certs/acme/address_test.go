package acme

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// sixDays is the lifetime of Let's Encrypt's profile "shortlived".
const sixDays = 160 * time.Hour

// listenAt replaces the host's listeners with some on another address.
func (h *host) listenAt(t *testing.T, ip string) {
	t.Helper()
	store, err := certs.New(certs.Config{Managed: h.Manager, Web: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, ln := range []*net.Listener{&h.http, &h.https} {
		if *ln, err = net.Listen("tcp", net.JoinHostPort(ip, "0")); err != nil {
			testtool.Missing(t, "the address "+ip, "enable IPv6 on loopback")
		}
	}
	srv := &http.Server{Handler: h.Handler(http.NotFoundHandler()), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	go func() { _ = srv.Serve(h.http) }()
	go func() { _ = srv.Serve(tls.NewListener(h.https, store.TLS("http/1.1"))) }()
	t.Cleanup(func() { _ = srv.Close() })
}

func (h *host) lifetime() time.Duration {
	leaf := h.Certificates()[0].Leaf
	return leaf.NotAfter.Sub(leaf.NotBefore).Round(time.Hour)
}

func TestObtainForAnAddress(t *testing.T) {
	for _, ip := range []string{"127.0.0.1", "0:0::1"} {
		for _, challenge := range []string{"tls-alpn-01", "http-01"} {
			t.Run(ip+" "+challenge, func(t *testing.T) {
				t.Parallel()
				a := testacme.New(t)
				a.Profiles = map[string]time.Duration{"shortlived": sixDays}
				h := newHost(t, a, t.TempDir(), ip)
				h.listenAt(t, ip)
				if challenge == "http-01" {
					a.Start(t, testacme.Port(h.http.Addr()), unused)
				} else {
					a.Start(t, unused, testacme.Port(h.https.Addr()))
				}
				h.run(t)
				h.shown(t, a, ip) // the client sends no server name
				if got := h.lifetime(); got != sixDays {
					t.Errorf("the certificate is valid for %v, want the profile with %v", got, sixDays)
				}
			})
		}
	}
}

// The authority has no profiles, as most have not.
func TestAddressBesideAName(t *testing.T) {
	t.Parallel()
	a := testacme.New(t)
	h := newHost(t, a, t.TempDir(), "relay.example", "127.0.0.1")
	h.start(t, a)
	h.run(t)
	if h.shown(t, a, "relay.example") == h.shown(t, a, "127.0.0.1") {
		t.Error("both have the same certificate")
	}
}

func TestProfile(t *testing.T) {
	t.Parallel()
	a := testacme.New(t)
	a.Profiles = map[string]time.Duration{"shortlived": sixDays, "tlsserver": 45 * day}
	good, mistyped := newHost(t, a, t.TempDir(), "relay.example"), newHost(t, a, t.TempDir(), "relay.example")
	good.cfg.Profile, mistyped.cfg.Profile = "tlsserver", "tls-server"
	good.start(t, a)
	good.run(t)
	mistyped.run(t)
	if good.shown(t, a, "relay.example"); good.lifetime() != 45*day {
		t.Errorf("the certificate is valid for %v, want 45 days", good.lifetime())
	}
	eventually(t, "the log lists the profiles", func() bool { return strings.Contains(mistyped.log.String(), "tlsserver") })
}

func TestCheckedName(t *testing.T) {
	for serverName, want := range map[string]string{
		"Relay.Example.": "relay.example", "1.2.0.192.in-addr.arpa": "192.0.2.1", "2.0.192.in-addr.arpa": "", "1.0.ip6.arpa": "",
		"1." + strings.Repeat("0.", 23) + "8.b.d.0.1.0.0.2.ip6.arpa.": "2001:db8::1", "../key.in-addr.arpa": "", "": "",
	} {
		if got, ok := checkedName(serverName); ok != (want != "") || ok && got != want {
			t.Errorf("%q stands for %q, %v; want %q", serverName, got, ok, want)
		}
	}
}

// Warnings about the expiry begin with a third of the life left, and must not come before the first attempt.
func TestSixDaysAreRenewedBeforeTheWarning(t *testing.T) {
	var h held
	h.has(valid(noon, sixDays), noon)
	if half := noon.Add(sixDays / 2); h.due(half.Add(-time.Second)) || !h.due(half) {
		t.Errorf("renewed at %v, want halfway", h.renew)
	}
	h.suggested(noon.Add(5*day), noon.Add(5*day), noon.Add(day))
	if !h.due(noon.Add(sixDays/3*2 - 6*time.Hour)) {
		t.Errorf("renewed at %v, want hours before the warning whatever the authority suggests", h.renew)
	}
}

// An earlier name that no longer leads here holds no other up, and raises no error.
func TestOptionalNameThatIsGone(t *testing.T) {
	t.Parallel()
	a := testacme.New(t)
	h := newHost(t, a, t.TempDir(), "moved.relay.example", "gone.relay.example", "relay.example")
	h.cfg.Optional = []string{"moved.relay.example", "gone.relay.example"}
	var checks atomic.Int64
	h.Precheck = func(_ context.Context, name string) error {
		if name != "moved.relay.example" {
			return nil
		}
		checks.Add(1)
		return errors.New("another server answers")
	}
	h.start(t, a)
	h.run(t)
	h.shown(t, a, "relay.example")
	h.stop()
	if log := h.log.String(); checks.Load() != 1 || len(h.Certificates()) != 1 || strings.Contains(log, "level=ERROR") || strings.Contains(log, "level=WARN") {
		t.Errorf("%d checks and %d certificates, want one of each, and no warning", checks.Load(), len(h.Certificates()))
	}
	h.held["gone.relay.example"].has(valid(time.Now().Add(10*time.Minute-90*day), 90*day), noon)
	if h.show(); len(h.Certificates()) != 1 {
		t.Error("the certificate of an earlier name is served until it expires, which counts as an outage")
	}
}
