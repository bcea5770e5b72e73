package server

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// publishGroup announces a broadcast whose one track has one group.
func (w *world) publishGroup(path, track string, frames ...moq.Frame) {
	b := moq.NewBroadcast(w.origin.Cache(), nil)
	must(0, must(b.Create(track, moq.DefaultTrackInfo)).WriteGroup(0, frames...))
	w.origin.Publish(path, b)
}

// publishThumbnail announces a broadcast of the run "r", and a worker's answer for it.
func (w *world) publishThumbnail(name string, header thumbnail.Header) {
	w.publishGroup(name, catalog.HangTrack, moq.Frame{Payload: []byte(`{"run":"r"}`)})
	w.publishGroup(thumbnail.Path(name), thumbnail.Track, moq.Frame{Payload: catalog.Encode(header)}, moq.Frame{Payload: []byte("JPEG of " + name)})
}

func TestThumbnailsHaveTheAccessOfHLS(t *testing.T) {
	const secret = "0123456789abcdef"
	key, dir := must(token.GenerateKey("HS256", "k", nil)), t.TempDir()
	must(0, os.WriteFile(filepath.Join(dir, "key"), key.JSON(), 0o600))
	must(0, os.WriteFile(filepath.Join(dir, "secret"), []byte(secret), 0o600))
	secrets := must(openSecrets(t.Context(), filepath.Join(dir, "secret"), nil))
	simulate(t, func(w *world) {
		w.publishThumbnail("cam", thumbnail.Header{Run: "r"})
		w.publishThumbnail("open/cam", thumbnail.Header{Run: "r"})
		s := w.server(func(c *Config) { c.Auth.Key, c.Auth.Public = filepath.Join(dir, "key"), []string{"open/**"} })
		synctest.Wait()
		s.secrets = secrets // once the service runs, so that it does not watch the file, which takes real time
		const private = "/cam/thumbnail.jpg"
		with := func(pattern string) string {
			claims := token.Claims{Scope: token.Scope{Subscribe: must(token.ParsePatterns([]string{pattern}))}, Expires: time.Now().Add(time.Minute)}
			return "/t/" + must(key.Sign(claims)) + private
		}
		only := func(id, name string) string {
			claims := token.Claims{ID: id, Scope: token.Scope{Subscribe: must(token.ParsePatterns([]string{thumbnail.Path(name)}))}, Expires: time.Now().Add(time.Minute)}
			return "/t/" + must(key.Sign(claims))
		}
		clip := tokenid.ForClip("x")
		for _, c := range []struct {
			name, url     string
			header        []string
			status        int
			control, body string
		}{
			{"public", "/open/cam/thumbnail.jpg?any", nil, 200, "public, max-age=2", "JPEG of open/cam"},
			{"a token", with("cam"), nil, 200, "private, max-age=2", "JPEG of cam"},
			{"no token, while it is cached", private, nil, 401, "no-store", ""},
			{"a token for another name", with("door"), nil, 401, "no-store", ""},
			{"a token for the thumbnail alone", only(clip, "cam") + private, nil, 200, "private, max-age=2", "JPEG of cam"},
			{"the playlist with that token", only(clip, "cam") + "/cam/index.m3u8", nil, 403, "no-store", ""},
			{"a token for the thumbnail of a name below", only(clip, "cam/door") + private, nil, 403, "no-store", ""},
			{"another token that names the thumbnail", only("x", "cam") + private, nil, 403, "no-store", ""},
			{"a CDN", private, []string{secretHeader, secret}, 200, "public, max-age=2", "JPEG of cam"},
			{"verifying", verifyPath, []string{originalHeader, with("cam")}, 204, "no-store", ""},
			{"verifying without a token", verifyPath, []string{originalHeader, private}, 401, "no-store", ""},
		} {
			got := w.want(s, c.url, c.status, c.header...)
			h := got.Header()
			if h.Get("Cache-Control") != c.control || (h.Get(runHeader) == "r") != (c.status < 300) {
				t.Errorf("%s: %v", c.name, h)
			}
			if c.status == http.StatusOK && (got.Body.String() != c.body || h.Get("Content-Type") != "image/jpeg") {
				t.Errorf("%s: %q, %v", c.name, got.Body, h)
			}
		}
		if running := s.all(); len(running) > 0 {
			t.Errorf("thumbnails have started %d streams", len(running))
		}
	})
}

func TestWhyThereIsNoThumbnail(t *testing.T) {
	simulate(t, func(w *world) {
		for _, refusal := range thumbnail.Refusals {
			w.publishThumbnail(string(refusal), thumbnail.Header{Refusal: refusal})
		}
		w.publishThumbnail("other-run", thumbnail.Header{Run: "earlier"})
		w.publishThumbnail("newer-worker", thumbnail.Header{Refusal: "unknown"})
		w.publishGroup("no-worker", catalog.HangTrack, moq.Frame{Payload: []byte("{}")})
		s := w.server()
		for _, c := range []struct {
			name   string
			status int
			text   string
		}{
			{"offline", 404, "not live"}, {"no_video", 404, "no video"}, {"unsupported", 404, "H.264"}, {"undecodable", 502, "cannot be decoded"},
			{"no-worker", 503, "no transcoder"}, {"no_key_frame", 503, "no key frame"}, {"busy", 503, "has its share"},
			{"other-run", 503, "current publisher"}, {"newer-worker", 503, "has not answered"},
		} {
			got := w.want(s, "/"+c.name+"/thumbnail.jpg", c.status)
			retries := got.Header().Get("Retry-After") != ""
			if !strings.Contains(got.Body.String(), c.text) || got.Header().Get("Cache-Control") != "no-store" || retries != (c.status == 503) {
				t.Errorf("%s: %q, %v; want %q", c.name, got.Body, got.Header(), c.text)
			}
		}
	})
}

func TestThumbnailsStopAtAnAccountsLimitOnTraffic(t *testing.T) {
	var s Service
	s.audience.Follow(time.Now(), apitypes.PublicRules{Full: map[string]bool{"viewers": false, "traffic": true}})
	for scope, refused := range map[string]bool{"free": false, "viewers": false, "traffic": true} {
		if err := s.checkTraffic(auth.Grant{Scope: scope, Public: true}); (err != nil) != refused {
			t.Errorf("%s: %v", scope, err)
		}
	}
}
