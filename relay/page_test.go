package relay

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/relay/conf"
)

// browse asks as a browser does that opens an address.
func browse(t *testing.T, url string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
	res, err := webClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res, string(body)
}

func TestPageAtTheRelaysAddress(t *testing.T) {
	n := start(t, func(c *conf.Relay) { c.Web.Ingest = []string{"rtmp://in.example/live"} })
	res, body := browse(t, n.url("http", "/"))
	if res.StatusCode != http.StatusOK || !strings.Contains(body, "play/bundle/home.js") {
		t.Fatalf("GET / = %s\n%s", res.Status, body)
	}
	_, quic, _ := strings.Cut(n.url("https", ""), "//")
	if policy := res.Header.Get("Content-Security-Policy"); strings.Contains(policy, "unsafe") || !strings.HasSuffix(policy, "connect-src 'self' https://"+strings.TrimSuffix(quic, "/")) {
		t.Errorf("policy %q, want one that allows the relay at %s alone", policy, quic)
	}
	for path, kind := range map[string]string{"/play/home.js": "text/javascript", "/play/publish/microphone.js": "text/javascript", "/play/page.css": "text/css", "/play/icon.svg": "image/svg+xml"} {
		if res, _ := browse(t, n.url("http", path)); res.StatusCode != http.StatusOK || !strings.HasPrefix(res.Header.Get("Content-Type"), kind) {
			t.Errorf("GET %s = %s, %q, want %q", path, res.Status, res.Header.Get("Content-Type"), kind)
		}
	}
	for _, path := range []string{"/play/", "/play/index.html", "/play/embed.go", "/play/publish", "/play/../home.js", "/play/none.js", "/cam.hang"} {
		if res, body := browse(t, n.url("http", path)); res.StatusCode != http.StatusNotFound {
			t.Errorf("GET %s = %s\n%s", path, res.Status, body)
		}
	}
	_, body = browse(t, n.url("http", "/play/config.json"))
	var got struct {
		Port, Certificate string
		Ingest            []string
	}
	if err := json.Unmarshal([]byte(body), &got); err != nil {
		t.Fatal(err)
	}
	_, certificate := get(t, n.url("http", "/certificate.sha256"))
	_, port, _ := strings.Cut(strings.TrimSuffix(quic, "/"), ":")
	if want := []string{port, strings.TrimSpace(certificate), "rtmp://in.example/live"}; !cmp.Equal(append([]string{got.Port, got.Certificate}, got.Ingest...), want) {
		t.Errorf("config.json is %s, want %q", body, want)
	}
}

func TestNoPage(t *testing.T) {
	n := start(t, func(c *conf.Relay) { c.Web.Page = false })
	for _, path := range []string{"/", "/play/home.js", "/play/config.json"} {
		if res, _ := browse(t, n.url("http", path)); res.StatusCode != http.StatusNotFound {
			t.Errorf("GET %s = %s with web.page = false", path, res.Status)
		}
	}
}

// Sessions over WebSocket have every path, the page's too.
func TestSessionAtThePagesPath(t *testing.T) {
	n := start(t)
	dial(t, n.url("ws", "/play")).publish(t, "home.js", "video")
	eventually(t, "the broadcast", func() bool {
		_, names := get(t, n.url("http", "/announced"))
		return names == "play/home.js"
	})
}

func TestPageFilesAreCompressedAndValidated(t *testing.T) {
	n := start(t, func(*conf.Relay) {})
	get := func(encoding, tag string) *http.Response {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url("http", "/play/moq-player.js"), nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Accept-Encoding", encoding)
		req.Header.Set("If-None-Match", tag)
		res, err := webClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		return res
	}
	packed := get("br, GZIP;q=0.5", "")
	if packed.Header.Get("Content-Encoding") != "gzip" || !strings.HasPrefix(packed.Header.Get("Content-Type"), "text/javascript") {
		t.Errorf("headers %v, want compressed JavaScript", packed.Header)
	}
	if res, _ := browse(t, n.url("http", "/play/bundle/moq-player.js")); res.Header.Get("Cache-Control") != "public, max-age=300" {
		t.Errorf("the bundle: %s, %v; want one that caches may keep", res.Status, res.Header)
	}
	if res := get("gzip", packed.Header.Get("ETag")); res.StatusCode != http.StatusNotModified {
		t.Errorf("a file that the client has: %s, want 304", res.Status)
	}
	if res := get("gzip;q=0", packed.Header.Get("ETag")); res.StatusCode != http.StatusOK || res.Header.Get("Content-Encoding") != "" {
		t.Errorf("gzip refused: %s, %v", res.Status, res.Header)
	}
}
