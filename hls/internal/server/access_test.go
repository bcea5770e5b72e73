package server

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

func TestTokensAndCaches(t *testing.T) {
	const secret = "0123456789abcdef"
	key, dir := must(token.GenerateKey("HS256", "k", nil)), t.TempDir()
	must(0, os.WriteFile(filepath.Join(dir, "key"), key.JSON(), 0o600))
	must(0, os.WriteFile(filepath.Join(dir, "secret"), []byte("the-old-secret-0000\n"+secret+"\n"), 0o600))
	secrets := must(openSecrets(t.Context(), filepath.Join(dir, "secret"), nil))
	simulate(t, func(w *world) {
		sign := func(patterns ...string) string {
			return must(key.Sign(token.Claims{Scope: token.Scope{Subscribe: must(token.ParsePatterns(patterns))}, Expires: time.Now().Add(20 * time.Second)}))
		}
		e := w.encoder()
		w.origin.Publish("cam", e.b)
		w.origin.Publish("open/cam", e.b)
		w.origin.Publish(replay.Path("cam", "r"), w.relay(e.b, archived(map[string]any{"run": "r"})))
		e.list()
		e.play(5 * time.Second)
		s := w.server(func(c *Config) { c.Auth.Key, c.Auth.Public = filepath.Join(dir, "key"), []string{"open/**"} })
		synctest.Wait()
		s.secrets = secrets // once the service runs, so that it does not watch the file, which takes real time
		watch, rewind := sign("**"), sign("cam/.rewind/*")
		in := func(jwt, path string) string { return "/t/" + jwt + path }
		segment := strings.TrimPrefix(w.folder(s, "t/"+watch+"/cam"), "/t/"+watch) + "1.m4s"
		const recorded = "/cam/.rewind/r/video/1.m4s"
		for _, c := range []struct {
			name, url string
			header    []string
			status    int
			control   string
		}{
			{"public", "/open/cam/index.m3u8", nil, 200, "public, max-age=1"},
			{"a playlist with a token", in(watch, index), nil, 200, "private, max-age=1"},
			{"media with a token", in(watch, segment), nil, 200, "private, max-age=300, immutable"},
			{"a bearer", segment, []string{"Authorization", "Bearer " + watch}, 200, "private, max-age=300, immutable"},
			{"no token", segment, nil, 401, "no-store"},
			{"a token for another name", in(sign("door"), segment), nil, 401, "no-store"},
			{"rewinding without the right", in(watch, recorded), nil, 401, "no-store"},
			{"listing without the right", in(watch, "/cam/.rewind/index.m3u8"), nil, 401, "no-store"},
			{"rewinding what is public", "/open/cam/.rewind/index.m3u8", nil, 401, "no-store"},
			{"rewinding", in(rewind, recorded), nil, 200, "private, max-age=300, immutable"},
			{"a CDN", segment, []string{secretHeader, secret}, 200, "public, max-age=300, immutable"},
			{"a wrong secret", in(watch, segment), []string{secretHeader, secret + "0"}, 403, "no-store"},
			{"verifying", verifyPath, []string{originalHeader, in(watch, segment+"?x")}, 204, "no-store"},
			{"verifying with the secret", verifyPath, []string{originalHeader, segment, secretHeader, secret}, 401, "no-store"},
			{"verifying dots", verifyPath, []string{originalHeader, "/open/%2e%2e" + segment}, 403, "no-store"},
			{"nothing", "/", nil, 404, "no-store"},
		} {
			a := ask(w.ctx, s, c.url, c.header...)
			h := a.Header()
			if a.Code != c.status || h.Get("Cache-Control") != c.control || h.Get("Access-Control-Allow-Origin") != "*" ||
				!strings.Contains(h.Get("Access-Control-Expose-Headers"), "Age, Date") || strings.Contains(a.Body.String(), "eyJ") {
				t.Errorf("%s: status %d, %v; want %d, %s", c.name, a.Code, h, c.status, c.control)
			}
		}
		plain := w.want(s, in(watch, index), http.StatusOK, "Accept-Encoding", "br, gzip;q=0").Body.String()
		packed := w.want(s, in(watch, index), http.StatusOK, "Accept-Encoding", "br, gzip;q=0.5")
		if text := must(io.ReadAll(must(gzip.NewReader(packed.Body)))); string(text) != plain || packed.Header().Get("Vary") != "Accept-Encoding" {
			t.Errorf("compressed: %v\n%s", packed.Header(), text)
		}
		for method, status := range map[string]int{http.MethodOptions: http.StatusNoContent, http.MethodPost: http.StatusMethodNotAllowed} {
			a := httptest.NewRecorder()
			if s.ServeHTTP(a, httptest.NewRequestWithContext(w.ctx, method, index, nil)); a.Code != status {
				t.Errorf("%s: status %d", method, a.Code)
			}
		}
		e.play(18 * time.Second)
		w.want(s, in(watch, index), http.StatusOK)
		e.play(3 * time.Second)
		w.want(s, in(watch, index), http.StatusUnauthorized)
	})
}
