package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/apitypes"
)

// The path of the URL can be the whole name, and the 404 of another server is not mistaken for an archive's.
func TestClipThatIsNotFound(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/clip/live/cam" {
			w.Header().Set(apitypes.ArchiveHeader, "1")
		}
		http.Error(w, "no such recording", http.StatusNotFound)
	}))
	defer server.Close()
	for path, want := range map[string]string{"/live/cam": "no such recording", "/other": "is not an archive", "/": "--name is missing"} {
		c := newClip()
		err := c.parse([]string{server.URL + path, "-o", "-"})
		if err == nil {
			err = c.run(t.Context(), streams{out: io.Discard, err: io.Discard})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", path, err, want)
		}
	}
}
