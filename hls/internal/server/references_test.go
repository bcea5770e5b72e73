package server

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/token"
)

// referring publishes video as a/out, with a catalog that has its audio in another broadcast, and that broadcast at a path.
func (w *world) referring(reference, at string) *encoder {
	e := w.publishOver("a/out", path{
		lose: func(track string, _ uint64) bool { return track == "audio" },
		catalog: func(root map[string]any) {
			foreign(root)
			root["audio"].(map[string]any)["renditions"].(map[string]any)["audio"].(map[string]any)["broadcast"] = reference
		},
	})
	w.origin.Publish(at, e.b)
	return e
}

func TestReferencesAreFollowed(t *testing.T) {
	for _, tc := range []struct {
		reference, at string
		renditions    int
	}{
		{"./cam", "a/cam", 2}, {".", "a", 2}, {"./absent", "a", 1}, {"../b/cam", "b/cam", 1}, {"../../cam", "cam", 1}, {"cam/.hidden", "a/cam/.hidden", 1},
	} {
		simulate(t, func(w *world) {
			e := w.referring(tc.reference, tc.at)
			wait := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, "/a/out/index.m3u8")
			e.play(12 * time.Second)
			e.close()
			if all := wait(); len(all) != tc.renditions || tc.renditions == 2 && all[0].Samples != e.audioSamples {
				w.Errorf("%s: %d renditions, the first with %d samples; want %d, and all audio", tc.reference, len(all), all[0].Samples, tc.renditions)
			}
		})
	}
}

// TestReferencesNeedTheirOwnRight: a public broadcast does not open the private one that it refers to, also not through a cache.
func TestReferencesNeedTheirOwnRight(t *testing.T) {
	const secret, out = "0123456789abcdef", "/a/out/index.m3u8"
	key, dir := must(token.GenerateKey("HS256", "k", nil)), t.TempDir()
	must(0, os.WriteFile(filepath.Join(dir, "key"), key.JSON(), 0o600))
	must(0, os.WriteFile(filepath.Join(dir, "secret"), []byte(secret), 0o600))
	secrets := must(openSecrets(t.Context(), filepath.Join(dir, "secret"), nil))
	simulate(t, func(w *world) {
		prefix := func(pattern string) string {
			return "/t/" + must(key.Sign(token.Claims{Scope: token.Scope{Subscribe: must(token.ParsePatterns([]string{pattern}))}}))
		}
		e := w.referring("./cam", "a/cam")
		s := w.server(func(c *Config) { c.Auth.Key, c.Auth.Public = filepath.Join(dir, "key"), []string{"a/out"} })
		synctest.Wait()
		s.secrets = secrets
		w.work.Go(func() { e.play(10 * time.Second) })
		both := prefix("a/**")
		audio := hlscheck.Resolve(out, must(hlscheck.Renditions(w.want(s, both+out, http.StatusOK).Body.String()))[0])
		first := w.playlist(s, both+audio).Segments[0]
		for _, url := range []string{audio, hlscheck.Resolve(audio, first.Map), hlscheck.Resolve(audio, first.URI)} {
			if control := w.want(s, both+url, http.StatusOK).Header().Get("Cache-Control"); !strings.HasPrefix(control, "private") {
				w.Errorf("%s: Cache-Control: %s", url, control)
			}
			w.want(s, url, http.StatusNotFound)
			w.want(s, prefix("a/out")+url, http.StatusNotFound)
			w.want(s, both+url, http.StatusNotFound, secretHeader, secret)
		}
		if text := w.want(s, out, http.StatusOK).Body.String(); strings.Contains(text, "audio") {
			w.Errorf("a viewer without a token gets\n%s", text)
		}
	})
}
