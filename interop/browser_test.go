package interop

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// browser is a headless Chromium, driven through browser.mjs. Tests may use it concurrently: each page has its own
// browser context.
type browser struct {
	driver *exec.Cmd
	log    strings.Builder // the driver's standard error; valid once exited is closed
	exited chan struct{}

	mu       sync.Mutex // guards the rest
	requests io.WriteCloser
	lastID   int
	pending  map[int]chan response
}

var (
	// browserSlots limits the tests that have pages open. Playing video takes most of a core, and a page that starves drops frames.
	browserSlots = make(chan struct{}, runtime.NumCPU())

	sharedOnce    sync.Once
	sharedBrowser *browser
	sharedErr     error
)

// startBrowser returns the browser that the tests of a package share, as soon as a processor is free for this test's pages.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	cmd := driverCommand(t)
	sharedOnce.Do(func() {
		if sharedBrowser, sharedErr = launchDriver(cmd); sharedErr == nil {
			atExit(sharedBrowser.quit)
		}
	})
	if sharedErr != nil {
		t.Fatal(sharedErr)
	}
	return sharedBrowser
}

// launchBrowser starts a browser for this test alone. configure adds options of Chromium, or puts it on another host.
func launchBrowser(t *testing.T, configure func(*exec.Cmd)) *browser {
	t.Helper()
	cmd := driverCommand(t)
	configure(cmd)
	b, err := launchDriver(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.quit)
	return b
}

// driverCommand holds one of browserSlots until the test ends.
func driverCommand(t *testing.T) *exec.Cmd {
	t.Helper()
	cmd := node(t, toolsDir, "browser.mjs", tool(t, "chromium"))
	browserSlots <- struct{}{}
	t.Cleanup(func() { <-browserSlots })
	return cmd
}

func launchDriver(cmd *exec.Cmd) (*browser, error) {
	b := &browser{driver: cmd, exited: make(chan struct{}), pending: make(map[int]chan response)}
	cmd.Stderr, cmd.WaitDelay = &b.log, time.Second
	responses, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if b.requests, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the browser's driver: %w", err)
	}
	go func() {
		defer close(b.exited)
		b.dispatch(responses)
		if err := cmd.Wait(); err != nil {
			b.log.WriteString(err.Error())
		}
	}()
	return b, nil
}

// dispatch hands each response to its caller, until the driver ends.
func (b *browser) dispatch(responses io.Reader) {
	for decoder := json.NewDecoder(responses); ; {
		var r response
		if decoder.Decode(&r) != nil {
			return
		}
		b.mu.Lock()
		b.pending[r.ID] <- r
		delete(b.pending, r.ID)
		b.mu.Unlock()
	}
}

// quit closes the driver's input, on which it ends Chromium and itself.
func (b *browser) quit() {
	b.requests.Close()
	select {
	case <-b.exited:
	case <-time.After(timeout):
		_ = b.driver.Process.Kill() // it may have ended just now
		<-b.exited
	}
}

// request is an operation of browser.mjs.
type request struct {
	ID         int    `json:"id"`
	Op         string `json:"op"`
	Page       string `json:"page"`
	URL        string `json:"url,omitempty"`
	Expression string `json:"expression,omitempty"`
	Path       string `json:"path,omitempty"`
	Limit      int64  `json:"limit,omitempty"` // milliseconds; for "look", pixels
}

type response struct {
	ID    int             `json:"id"`
	Value json.RawMessage `json:"value"`
	Error string          `json:"error"`
}

// do sends one request and stores its result in value, unless that is nil.
func (b *browser) do(r request, value any) error {
	result := make(chan response, 1)
	b.mu.Lock()
	b.lastID++
	r.ID, b.pending[b.lastID] = b.lastID, result
	b.mu.Unlock()
	if err := json.NewEncoder(b.requests).Encode(r); err != nil { // one Write, which os.File does not interleave with others
		return fmt.Errorf("browser driver: %w", err)
	}
	select {
	case got := <-result:
		if got.Error != "" {
			return errors.New(got.Error)
		}
		if value == nil || got.Value == nil {
			return nil
		}
		return json.Unmarshal(got.Value, value)
	case <-b.exited:
		return fmt.Errorf("the browser's driver has ended: %s", &b.log)
	case <-time.After(2 * timeout): // after the driver's own timeout, whose message says more
		return fmt.Errorf("the browser does not answer %q", r.Op)
	}
}

// memory returns the bytes that all processes of the browser take.
func (b *browser) memory(t *testing.T) (bytes float64) {
	t.Helper()
	if err := b.do(request{Op: "memory"}, &bytes); err != nil {
		t.Fatal(err)
	}
	return bytes
}

// The npm projects of the repository.
const (
	toolsDir = "interop/js" // the driver, the bundler, TypeScript and our own pages
	jsDir    = "interop/js" // other people's libraries, and the pages that use them
)

// needModules ends the test unless Node and the packages of an npm project are installed.
func needModules(t *testing.T, project string) {
	t.Helper()
	tool(t, "node")
	if _, err := os.Stat(testtool.Root(project, "node_modules", ".package-lock.json")); err != nil {
		testtool.Missing(t, project+"/node_modules", "npm ci --prefix "+project)
	}
}

// node prepares a command that runs a script of an npm project.
func node(t *testing.T, project, script string, args ...string) *exec.Cmd {
	t.Helper()
	needModules(t, project)
	cmd := exec.Command("node", append([]string{script}, args...)...)
	cmd.Dir = testtool.Root(project)
	return cmd
}

// sites bundle and serve the pages of each project, on first use.
var sites = map[string]func() (string, error){
	toolsDir: sync.OnceValues(func() (string, error) { return servePages(toolsDir) }),
}

// site returns the URL of the server that has a page as /NAME, and its script as /js/NAME.js.
func site(t *testing.T, page string) string {
	t.Helper()
	for project, serve := range sites {
		if _, err := os.Stat(testtool.Root(project, "pages", page+".js")); err != nil {
			continue
		}
		needModules(t, project)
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
	dir, err := sharedDir()
	if err != nil {
		return "", err
	}
	pages, err := filepath.Glob(testtool.Root(project, "pages", "*.js"))
	if err != nil {
		return "", err
	}
	esbuild := exec.Command(testtool.Root(toolsDir, "node_modules/.bin/esbuild"), append(pages,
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
	atExit(server.Close)
	return server.URL, nil
}

// page is a tab, closed with the test that opened it.
type page struct {
	b  *browser
	id string
}

// open opens one of the bundled pages with a query.
func (b *browser) open(t *testing.T, name string, query map[string]string) page {
	t.Helper()
	values := url.Values{}
	for k, v := range query {
		values.Set(k, v)
	}
	return b.openURL(t, name, site(t, name)+"/"+name+"?"+values.Encode())
}

// openURL opens any address; name is for messages and screenshots.
func (b *browser) openURL(t *testing.T, name, address string) page {
	t.Helper()
	p := page{b: b, id: unique(name)}
	p.must(t, request{Op: "open", URL: address, Limit: timeout.Milliseconds()}, nil)
	t.Cleanup(func() {
		defer p.must(t, request{Op: "close"}, nil)
		if t.Failed() {
			t.Logf("console of page %s:\n%s", p.id, p.console(t))
			p.screenshot(t, name+"-failed")
		}
	})
	return p
}

func (p page) must(t *testing.T, r request, value any) {
	t.Helper()
	r.Page = p.id
	if err := p.b.do(r, value); err != nil {
		t.Fatalf("page %s: %s %s: %v", p.id, r.Op, r.Expression, err)
	}
}

// wait waits until the JavaScript expression is true in the page, and stores its value.
func (p page) wait(t *testing.T, expression string, value any) {
	t.Helper()
	p.must(t, request{Op: "wait", Expression: expression, Limit: timeout.Milliseconds()}, value)
}

// become is like wait, for pages whose Content-Security-Policy forbids eval.
func (p page) become(t *testing.T, expression string) {
	t.Helper()
	eventually(t, expression, func() error {
		var holds bool
		if err := p.b.do(request{Op: "evaluate", Page: p.id, Expression: expression}, &holds); err != nil || holds {
			return err
		}
		return errNotYet
	})
}

// says waits until the page's status line contains a text.
func (p page) says(t *testing.T, text string) {
	t.Helper()
	eventually(t, "the page says "+text, func() error { return p.status(text) })
}

// status returns an error unless the page's status line contains a text now.
func (p page) status(text string) error {
	var said string
	err := p.b.do(request{Op: "evaluate", Page: p.id, Expression: `document.getElementById("state").textContent`}, &said)
	if err == nil && !strings.Contains(said, text) {
		err = fmt.Errorf("%w: %q", errNotYet, said)
	}
	return err
}

// evaluate stores the value of a JavaScript expression.
func (p page) evaluate(t *testing.T, expression string, value any) {
	t.Helper()
	p.must(t, request{Op: "evaluate", Expression: expression}, value)
}

// evaluateInWorkers runs JavaScript in each worker that the page has now.
func (p page) evaluateInWorkers(t *testing.T, expression string) {
	t.Helper()
	p.must(t, request{Op: "evaluateInWorkers", Expression: expression}, nil)
}

// reload waits until the page is there again: until then it shows what it did, and Chromium may never
// close a page that is about to be replaced.
func (p page) reload(t *testing.T) {
	t.Helper()
	p.must(t, request{Op: "reload"}, nil)
}

// click clicks the element that a selector finds.
func (p page) click(t *testing.T, selector string) {
	t.Helper()
	p.must(t, request{Op: "click", Expression: selector}, nil)
}

// press presses a key.
func (p page) press(t *testing.T, key string) {
	t.Helper()
	p.must(t, request{Op: "press", Expression: key}, nil)
}

// emulate sets the colour scheme, "light" or "dark", and the width in pixels.
func (p page) emulate(t *testing.T, scheme string, width int64) {
	t.Helper()
	p.must(t, request{Op: "look", Expression: scheme, Limit: width}, nil)
}

// hide minimizes the page's window, or brings it back.
func (p page) hide(t *testing.T, on bool) {
	t.Helper()
	p.must(t, request{Op: map[bool]string{true: "hide", false: "show"}[on]}, nil)
}

// ariaSnapshot returns what a screen reader is given of the page.
func (p page) ariaSnapshot(t *testing.T) (text string) {
	t.Helper()
	p.must(t, request{Op: "speak"}, &text)
	return text
}

// console returns the page's messages so far, each on a line that begins with its level or "uncaught".
func (p page) console(t *testing.T) (text string) {
	t.Helper()
	p.must(t, request{Op: "console"}, &text)
	return text
}

// screenshot leaves a picture of the page among the test's artifacts (go test -artifacts).
func (p page) screenshot(t *testing.T, name string) {
	t.Helper()
	path := filepath.Join(t.ArtifactDir(), name+".png")
	p.must(t, request{Op: "screenshot", Path: path}, nil)
	t.Logf("screenshot: %s", path)
}
