package acme

import (
	"crypto/tls"
	"encoding/pem"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testacme"
)

// A port that cannot be opened is left out, and the other is used.
func TestOnlyUsablePortsAreOffered(t *testing.T) {
	const closed = "127.0.0.1:no-such-port"
	for want, cfg := range map[string]Config{
		"tls-alpn-01":         {ListenHTTP: closed},
		"http-01":             {ListenTLS: closed, ListenHTTP: "127.0.0.1:0"},
		"http-01 tls-alpn-01": {},
		"":                    {ListenTLS: closed, ListenHTTP: closed},
	} {
		usable, err := New(cfg).solvers()
		if got := strings.Join(slices.Sorted(maps.Keys(usable)), " "); got != want || (err != nil) != (want == "") {
			t.Errorf("%+v: offers %q, %v; want %q", cfg, got, err, want)
		}
	}
}

// An authority that fails during the download is asked again when it says, and for the same certificate.
func TestDownloadFails(t *testing.T) {
	t.Parallel()
	a := testacme.New(t)
	target, err := url.Parse(a.Directory)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: target.Host}) // it keeps the Host, from which Pebble makes its URLs
	direct := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer direct.CloseIdleConnections()
	proxy.Transport = direct
	var mended atomic.Bool
	var finalized atomic.Int32
	front := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/finalize-order/") {
			finalized.Add(1)
		}
		if !strings.HasPrefix(r.URL.Path, "/certZ/") || mended.Load() {
			proxy.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.Header().Set("Retry-After", "2")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"type":"urn:ietf:params:acme:error:serverInternal"}`)
	}))
	t.Cleanup(front.Close)
	behind := &testacme.Authority{Directory: front.URL + target.Path, Root: filepath.Join(t.TempDir(), "front.pem")}
	if err := os.WriteFile(behind.Root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}

	h := newHost(t, behind, t.TempDir(), "relay.example")
	h.start(t, a)
	h.run(t)
	eventually(t, "it waits as told", func() bool { return strings.Contains(h.log.String(), "wait=2s") })
	mended.Store(true)
	h.shown(t, a, "relay.example")
	h.stop()
	if n := finalized.Load(); n != 1 {
		t.Errorf("%d certificates were issued, want 1", n)
	}
}

func TestRetryAfter(t *testing.T) {
	for _, tt := range []struct {
		header  string
		refused bool
		want    time.Duration
	}{
		{"3", false, 3 * time.Second},
		{noon.Add(time.Hour).Format(http.TimeFormat), false, time.Hour},
		{"", false, firstRetry},
		{"-5", false, firstRetry},
		{"3", true, firstRefused},
		{"7200", true, 2 * time.Hour},
		{"4000000000", true, longestTold},
	} {
		var h held
		h.fail(noon, tt.refused)
		if got := h.retryAfter(noon, parseRetryAfter(noon, tt.header)); got != tt.want {
			t.Errorf("%+v: waits %v", tt, got)
		}
	}
}

// The authority can ask for a new certificate to be replaced, as before it revokes it. A clock that is ahead cannot.
func TestEarlyRenewal(t *testing.T) {
	var h held
	h.has(valid(noon, 90*day), noon)
	h.suggested(noon.Add(5*time.Hour), noon.Add(6*time.Hour), noon.Add(day))
	if !h.due(noon.Add(6 * time.Hour)) {
		t.Errorf("renewed at %v, want when the authority asks", h.wait)
	}

	ahead := noon.Add(365 * day)
	h.has(valid(noon, 90*day), ahead)
	h.suggested(noon.Add(60*day), noon.Add(61*day), ahead.Add(day))
	if h.due(ahead.Add(day)) {
		t.Error("a clock that is ahead renews within a day")
	}
}
