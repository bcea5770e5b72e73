package archivecmd

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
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
		err := c.Parse([]string{server.URL + path, "-o", "-"})
		if err == nil {
			err = c.Run(t.Context(), cli.Streams{Out: io.Discard, Err: io.Discard})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", path, err, want)
		}
	}
}

// The path of the URL is split into that of the proxy and the name, and the token reaches only the archive.
func TestBelowAPathOfAProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path, ok := strings.CutPrefix(r.URL.Path, "/tv/rec/"); ok {
			w.Header().Set(apitypes.ArchiveHeader, "1")
			http.Error(w, "["+r.Method+" "+path+"]", http.StatusNotFound)
		} else if r.Header.Get("Authorization") != "" || r.URL.RawQuery != "" {
			t.Errorf("the token went to %s", r.URL.Path)
		} else {
			http.Redirect(w, r, "/tv/rec/", http.StatusFound)
		}
	}))
	defer proxy.Close()
	for args, want := range map[string]string{
		"recordings URL/tv/rec?jwt=t":              "[GET recordings/]",
		"recordings URL/tv/rec/a --name b --open":  "[POST open/a/b]",
		"clip URL/tv/rec/rec/cam.hang -o -":        "[GET clip/rec/cam.hang]",
		"recordings URL/tv/rec/a --delete --below": "[DELETE recordings/a]",
		"recordings URL/tv/rec/ --delete --below":  "--name is missing",
	} {
		var out strings.Builder
		words := strings.Fields(strings.Replace(args, "URL", proxy.URL, 1) + " --jwt t")
		cli.Dispatch(t.Context(), "moqmesh", []cli.Command{Recordings, Clip}, words, cli.Streams{Out: &out, Err: &out})
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: %q, want %q", args, &out, want)
		}
	}
}

func TestLaterPartsReplaceNoFile(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(apitypes.ArchiveHeader, "1")
		w.Header().Set("Link", `<?from=9>; rel="next"`)
		_, _ = io.WriteString(w, "from "+r.URL.Query().Get("from"))
	}))
	defer server.Close()
	t.Chdir(t.TempDir())
	c := newClip()
	err := cmp.Or(os.WriteFile("show-2.mp4", []byte("another show"), 0o600), c.Parse([]string{server.URL, "--name", "cam", "--from", "1", "-o", "show.mp4"}))
	if err = cmp.Or(err, c.Run(t.Context(), cli.Streams{Out: io.Discard, Err: io.Discard})); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"show.mp4": "from 1", "show-2.mp4": "another show", "show-3.mp4": "from 9"} {
		if got, _ := os.ReadFile(name); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}
