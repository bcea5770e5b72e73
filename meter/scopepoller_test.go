package meter

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// An agent without a node sends no heartbeats, takes the newest scope file of all APIs, and keeps it while none answers.
func TestScopeFileWithoutRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		content := func(rev int) string { return fmt.Sprintf(`{"rev":%d,"keys":[],"scopes":{}}`, rev) }
		serve := func(a *fakeAPI, rev int) {
			a.set(func(a *fakeAPI) {
				a.fault = func(w http.ResponseWriter, req *http.Request) {
					if req.URL.Path != "/v1/fleet/scope-file" {
						t.Errorf("request for %s", req.URL.Path)
					}
					if rev == 0 {
						w.WriteHeader(http.StatusServiceUnavailable)
					}
					_, _ = fmt.Fprintf(w, `{"rev":%d,"content":%s}`, rev, content(rev))
				}
			})
		}
		f, a, b := newFolder(t), &fakeAPI{}, &fakeAPI{}
		serve(a, 0)
		serve(b, 0)
		c := Config{API: []string{"http://a", "http://b"}, KeyFile: f.path("key"), ScopeFile: f.path("scope.json")}
		defer start(t, &host{apis: map[string]*fakeAPI{"a": a, "b": b}}, c)()
		for _, step := range []struct{ a, b, want int }{{3, 4, 4}, {5, 0, 5}, {0, 0, 5}, {2, 2, 2}} {
			serve(a, step.a)
			serve(b, step.b)
			time.Sleep(3 * time.Second)
			if got := f.read("scope.json"); got != content(step.want) {
				t.Errorf("%+v: the file has %s", step, got)
			}
		}
	})
}
