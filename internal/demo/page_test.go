package demo

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

var testPage = Page{
	API: "/", Stream: "st_x",
	Connect: []string{"https://127.0.0.1:4443/", "ws://127.0.0.1:4443/", "http://127.0.0.1:8080/v1/"},
}

func get(t *testing.T, h http.Handler, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
	return w
}

func TestPage(t *testing.T) {
	h, err := testPage.Handler()
	if err != nil {
		t.Fatal(err)
	}
	for path, kind := range map[string]string{
		"/": "text/html", "/watch.js": "text/javascript", "/moq.js": "text/javascript", "/watch.css": "text/css",
		"/config.json": "application/json",
	} {
		w := get(t, h, path)
		if got := w.Header().Get("Content-Type"); w.Code != http.StatusOK || !strings.HasPrefix(got, kind) {
			t.Errorf("%s: status %d, type %q, want 200 and %q", path, w.Code, got, kind)
		}
	}
	if w := get(t, h, "/embed.go"); w.Code != http.StatusNotFound {
		t.Errorf("/embed.go: status %d, want 404", w.Code)
	}
	const want = `{"api":"/","stream":"st_x"}`
	if got := get(t, h, "/config.json").Body.String(); got != want {
		t.Errorf("config.json is %s, want %s", got, want)
	}
}

// What is behind the page answers at its paths, with the headers of its own.
func TestBehindPage(t *testing.T) {
	asked := make(chan *http.Request, 1)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "its own")
		asked <- r
	}))
	h, err := Page{Behind: map[string]string{"/v1/": other.URL + "/v1/", "/relays/a/routes": other.URL + "/routes", "/operator": other.URL + "/operator"}}.Handler()
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"/v1/play/st_a%2Fb?x=1": "/v1/play/st_a%2Fb?x=1", "/relays/a/routes?why=cam": "/routes?why=cam",
	} {
		w := get(t, h, path)
		r := <-asked
		if got := r.URL.RequestURI(); got != want || r.Host != "example.com" || r.Header.Get("X-Forwarded-For") != "192.0.2.1" {
			t.Errorf("%s was asked as %s of %s for %s, want %s", path, got, r.Host, r.Header.Get("X-Forwarded-For"), want)
		}
		if got := w.Header().Values("Content-Security-Policy"); len(got) != 1 || got[0] != "its own" {
			t.Errorf("%s has the policies %q", path, got)
		}
	}
	// The password of this page does not cross the network in plain text.
	if w := get(t, h, "/operator"); w.Code != http.StatusTemporaryRedirect || w.Header().Get("Location") != "https://example.com/operator" {
		t.Errorf("the operator's page answers %d %v in plain text", w.Code, w.Header())
	}
	other.Close()
	if w := get(t, h, "/v1/x"); w.Code != http.StatusBadGateway {
		t.Errorf("status %d without the API, want 502", w.Code)
	}
}

// The button of the page kills a relay; another site's page cannot.
func TestPageKills(t *testing.T) {
	var killed []string
	h, err := Page{Kill: func(relay string) error {
		killed = append(killed, relay)
		if relay != "eu-edge" {
			return errors.New("there is no such relay")
		}
		return nil
	}}.Handler()
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		relay, site string
		want        int
	}{{"eu-edge", "same-origin", http.StatusNoContent}, {"eu-edge", "cross-site", http.StatusForbidden}, {"x", "same-origin", http.StatusNotFound}} {
		req, w := httptest.NewRequest("POST", "/kill/"+tt.relay, nil), httptest.NewRecorder()
		req.Header.Set("Sec-Fetch-Site", tt.site)
		if h.ServeHTTP(w, req); w.Code != tt.want {
			t.Errorf("%s asks to kill %s: status %d, want %d", tt.site, tt.relay, w.Code, tt.want)
		}
	}
	if want := []string{"eu-edge", "x"}; !slices.Equal(killed, want) {
		t.Errorf("killed %q, want %q", killed, want)
	}
}

func TestPageTime(t *testing.T) {
	h, err := testPage.Handler()
	if err != nil {
		t.Fatal(err)
	}
	before := float64(time.Now().UnixMilli())
	var now float64
	if err := json.Unmarshal(get(t, h, "/time").Body.Bytes(), &now); err != nil || now < before || now > before+60_000 {
		t.Errorf("the time is %.3f, %v, want %.0f", now, err, before)
	}
}

func TestPagePolicy(t *testing.T) {
	policy, err := testPage.policy()
	if err != nil {
		t.Fatal(err)
	}
	const want = "connect-src 'self' https://127.0.0.1:4443 ws://127.0.0.1:4443 http://127.0.0.1:8080"
	if !strings.HasSuffix(policy, want) {
		t.Errorf("policy %q, want %q at its end", policy, want)
	}
	// Policies have no IPv6 addresses, says Chromium, and ignores them: the scheme has to do.
	six, err := Page{Connect: []string{"https://[fd00::2]:4443/"}}.policy()
	if err != nil || !strings.HasSuffix(six, "connect-src 'self' https:") {
		t.Errorf("policy %q, %v for an IPv6 address", six, err)
	}
	if strings.Contains(policy, "unsafe") {
		t.Errorf("policy %q allows something unsafe", policy)
	}
}

func TestPageServe(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- testPage.Serve(ctx, ln) }()
	res, err := http.Get("http://" + ln.Addr().String() + "/")
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
