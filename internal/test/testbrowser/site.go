package testbrowser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The npm projects of the repository.
const (
	ToolsDir = "test/js"    // the driver, the bundler, TypeScript and our own pages
	PeersDir = "interop/js" // other people's libraries, and the pages that use them
)

// NeedModules ends the test unless Node and the packages of an npm project are installed.
func NeedModules(t *testing.T, project string) {
	t.Helper()
	testtool.Node(t)
	if _, err := os.Stat(testtool.Root(project, "node_modules", ".package-lock.json")); err != nil {
		testtool.Missing(t, project+"/node_modules", "npm ci --prefix "+project)
	}
}

// Node prepares a command that runs a script of an npm project.
func Node(t *testing.T, project, script string, args ...string) *exec.Cmd {
	t.Helper()
	NeedModules(t, project)
	cmd := exec.Command("node", append([]string{script}, args...)...)
	cmd.Dir = testtool.Root(project)
	return cmd
}

// sites bundle and serve the pages of each project, on first use.
var sites = map[string]func() (string, error){
	ToolsDir: sync.OnceValues(func() (string, error) { return servePages(ToolsDir) }),
	PeersDir: sync.OnceValues(func() (string, error) { return servePages(PeersDir) }),
}

// Site returns the URL of the server that has a page as /NAME, and its script as /js/NAME.js.
func Site(t *testing.T, page string) string {
	t.Helper()
	for project, serve := range sites {
		if _, err := os.Stat(testtool.Root(project, "pages", page+".js")); err != nil {
			continue
		}
		NeedModules(t, project)
		address, err := serve()
		if err != nil {
			t.Fatal(err)
		}
		return address
	}
	t.Fatalf("there is no page %s", page)
	return ""
}

func servePages(project string) (string, error) {
	dir, err := testproc.SharedDir()
	if err != nil {
		return "", err
	}
	pages, err := filepath.Glob(testtool.Root(project, "pages", "*.js"))
	if err != nil {
		return "", err
	}
	esbuild := exec.Command(testtool.Root(ToolsDir, "node_modules/.bin/esbuild"), append(pages,
		"speaker=web/media/speaker.js", "soundworker=web/media/soundworker.js", // which the player loads by itself
		"--bundle", "--format=esm", "--log-level=warning", "--outdir="+dir, "--outbase="+testtool.Root(project, "pages"))...)
	esbuild.Dir = testtool.Root()
	if out, err := esbuild.CombinedOutput(); err != nil {
		return "", fmt.Errorf("bundle the pages of %s: %w\n%s", project, err, out)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /js/", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*") // as a relay does for its player
		http.StripPrefix("/js/", http.FileServer(http.Dir(dir))).ServeHTTP(w, req)
	})
	mux.HandleFunc("GET /{page}", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		fmt.Fprintf(w, "<!doctype html><body><script type=module src=\"/js/%s.js\"></script>", url.PathEscape(req.PathValue("page")))
	})
	server := httptest.NewServer(mux)
	testproc.AtExit(server.Close)
	return server.URL, nil
}
