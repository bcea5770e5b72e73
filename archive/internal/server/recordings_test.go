package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// seed stores a run with one frame of video that no clip can use.
func seed(t testing.TB, s *store.Store, broadcast, id string) {
	t.Helper()
	run, err := s.Begin(broadcast, id)
	check(t, err)
	w, err := run.Record("video", moq.TrackInfo{Timescale: 1000})
	check(t, err)
	w.Describe(store.Format{Kind: "video"}, true)
	_, _, err = w.Resume(t.Context(), 0)
	check(t, err)
	check(t, w.Append(0, moq.Frame{Payload: []byte("x")}))
	check(t, w.Close())
	check(t, run.End())
}

func TestTokensForOtherNamesAreRefused(t *testing.T) { synctest.Test(t, testTokens) }

func testTokens(t *testing.T) {
	key, err := token.GenerateKey("HS256", "k", nil)
	check(t, err)
	file := filepath.Join(t.TempDir(), "key.jwk")
	check(t, os.WriteFile(file, key.JSON(), 0o600))
	r := newRig(t, func(c *conf.Config) { c.Auth.Public, c.Auth.Key = nil, file })
	odd := "a/../b/%2F " + strings.Repeat("x", 900)
	for _, name := range []string{"a/cam", "ab/cam", "b/cam", odd} {
		seed(t, r.store, name, "run1")
	}
	sign := func(pattern string) string {
		patterns, err := token.ParsePatterns([]string{pattern})
		check(t, err)
		jwt, err := key.Sign(token.Claims{Scope: token.Scope{Subscribe: patterns}, Expires: time.Now().Add(time.Hour)})
		check(t, err)
		return "Bearer " + jwt
	}
	account, live, one := sign("a/**/.rewind/*"), sign("**"), sign("b/cam/.rewind/run1.hang")
	for _, c := range []struct {
		key, request string
		status       int
		listed       int
	}{
		{account, "GET /recordings", 200, 2},
		{account, "GET /recordings/a/cam", 200, 1},
		{account, "GET /recordings/ab", 401, 0},
		{account, "POST /open/a/cam", 200, 0},
		{account, "POST /open/" + url.PathEscape(odd), 200, 0},
		{account, "POST /open/a/%2E%2E/b/cam", 404, 0},
		{account, "POST /open/b/cam", 401, 0},
		{account, "POST /open/a/cam?run=../x", 400, 0},
		{account, "GET /clip/b/cam", 401, 0},
		{account, "GET /clip/a/cam", 422, 0},
		{live, "GET /recordings", 200, 0},
		{live, "GET /clip/a/cam", 401, 0},
		{one, "GET /recordings", 200, 1},
		{one, "POST /open/b/cam?run=run1", 200, 0},
		{one, "POST /open/b/cam", 401, 0},
		{"", "GET /recordings", 401, 0},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		got := r.call(method, target, "Authorization", c.key)
		if listed := strings.Count(got.Body.String(), `"broadcast"`); got.Code != c.status || listed != c.listed {
			t.Errorf("%.60s: %d with %d recordings, want %d with %d", c.request, got.Code, listed, c.status, c.listed)
		}
	}
}

// Pages of other origins can read every header, of errors too.
func TestHeadersAreExposed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		for _, target := range []string{"/recordings", "/clip/none", "/other"} {
			h := r.call("GET", target).Header()
			if exposed := h.Get("Access-Control-Expose-Headers"); !slices.Contains(strings.Split(exposed, ", "), "*") || h.Get("Access-Control-Allow-Origin") != "*" {
				t.Errorf("%s: %v", target, h)
			}
		}
	})
}

func TestListHasPages(t *testing.T) {
	testtool.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		const runs = pageSize + 5
		for i := range runs {
			seed(t, r.store, fmt.Sprint("cam", i%3), fmt.Sprint("run", i))
		}
		seen := make(map[string]bool)
		var page apitypes.Recordings
		for _, want := range []int{pageSize, 5} {
			body := r.call("GET", "/recordings?after="+url.QueryEscape(page.Next)).Body.Bytes()
			page = apitypes.Recordings{}
			check(t, json.Unmarshal(body, &page))
			for _, entry := range page.Recordings {
				seen[entry.Path] = true
			}
			if len(page.Recordings) != want {
				t.Errorf("a page has %d recordings, want %d", len(page.Recordings), want)
			}
		}
		if len(seen) != runs || page.Next != "" {
			t.Errorf("%d of %d recordings; next: %q", len(seen), runs, page.Next)
		}
	})
}

func FuzzRequest(f *testing.F) {
	cfg := conf.Default()
	cfg.Folder, cfg.Auth.Public = f.TempDir(), []string{"open/**/.rewind/*"}
	origin := moq.NewOrigin(1, moq.NewCache(0))
	s, err := newServer(f.Context(), cfg, &fakeLink{origin: origin}, origin, store.Options{Log: new(testlog.Log).Logger()})
	check(f, err)
	f.Cleanup(func() { check(f, s.close()) })
	seed(f, s.store, "open/cam", "run1")
	seed(f, s.store, "secret/cam", "hidden1")
	for _, target := range []string{"/recordings/open?after=open/cam/.rewind/x.hang", "/clip/open/cam?from=-1:30&to=2026-12-29T18:30Z", "/open/open/%2E%2E/secret/cam", "/clip/open/cam?run=run1&later=1&from=1e9"} {
		f.Add(target, true)
		f.Add(target, false)
	}
	f.Fuzz(func(t *testing.T, target string, post bool) {
		if u, err := url.ParseRequestURI(target); err != nil || u.Host != "" || strings.ContainsAny(target, " \r\n") {
			return
		}
		method := map[bool]string{true: http.MethodPost, false: http.MethodGet}[post]
		got := (&rig{Server: s}).call(method, target)
		if got.Code >= 500 || got.Code == 200 && strings.Contains(got.Body.String(), "hidden1") {
			t.Errorf("%d %s", got.Code, got.Body)
		}
	})
}
