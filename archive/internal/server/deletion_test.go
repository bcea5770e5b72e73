package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/token"
)

func TestDeleteWithoutAnAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, err := token.GenerateKey("HS256", "k", nil)
		check(t, err)
		file := filepath.Join(t.TempDir(), "key.jwk")
		check(t, os.WriteFile(file, key.JSON(), 0o600))
		r := newRig(t, func(c *conf.Config) { c.Auth.Key = file })
		for _, name := range []string{"a/cam", "a/cam/hd", "a/mic", "ab/cam"} {
			seed(t, r.store, name, "run1")
			seed(t, r.store, name, "run2")
		}
		sign := func(publish string, cluster bool) string {
			patterns, err := token.ParsePatterns([]string{publish, "**/.rewind/*"})
			check(t, err)
			jwt, err := key.Sign(token.Claims{Scope: token.Scope{Publish: patterns[:1], Subscribe: patterns[1:]}, Subject: "anna", Cluster: cluster})
			check(t, err)
			return jwt
		}
		owner := sign("a/**/.rewind/*", false)
		for _, c := range []struct {
			jwt, target  string
			status, left int
		}{
			{"", "a/cam?all=runs", 401, 8},
			{sign("**", false), "a/cam?all=runs", 403, 8},
			{sign("**", true), "a/cam?all=runs", 403, 8},
			{owner, "ab/cam?all=runs", 403, 8},
			{owner, "a/cam", 400, 8},
			{owner, "a/cam?run=", 400, 8},
			{owner, "a/cam?rnu=run1", 400, 8},
			{owner, "a/cam?run=run1&all=runs", 400, 8},
			{owner, "?all=below", 400, 8},
			{owner, "a/cam?run=run3", 404, 8},
			{owner, "a/cam?run=run1", 200, 7},
			{owner, "a/cam?all=runs", 200, 6},
			{sign("a/mic/.rewind/run1.hang", false), "a?all=below", 200, 5},
			{owner, "a?all=below", 200, 2},
		} {
			got := r.call("DELETE", "/recordings/"+c.target, "Authorization", "Bearer "+c.jwt)
			if left := len(r.recordings()); got.Code != c.status || left != c.left {
				t.Errorf("%s: %d, and %d are left; want %d and %d", c.target, got.Code, left, c.status, c.left)
			}
		}
		if n := strings.Count(r.log.String(), "token of anna from"); n != 6 {
			t.Errorf("%d deletions are logged with who ordered them, want 6", n)
		}
	})
}

// The publisher still has the last 30 s of what was deleted.
func TestDeletedLiveRunDoesNotComeBack(t *testing.T) {
	for name, after := range map[string]func(*rig){"running": func(*rig) {}, "killed": func(r *rig) { r.kill(); r.start() }} {
		for _, run := range []string{"ours", ""} {
			t.Run(name+"/"+run, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t)
					p := r.publish("a/cam", "a", run)
					p.send(9750 * time.Millisecond)
					deleted := r.only()
					check(t, r.deleteRuns(t.Context(), r.store.All(), "anna"))
					after(r)
					p.send(5 * time.Second)
					r.kill()
					r.start()
					p.send(5 * time.Second)
					if next := r.only(); next.Run == deleted.Run || !strings.HasPrefix(next.Run, run) {
						t.Errorf("%s goes on as %s", deleted.Run, next.Run)
					}
					r.expectGroups("a/cam", "", 10, 19)
				})
			})
		}
	}
}
