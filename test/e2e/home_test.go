//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/token"
)

// TestRelaysPage opens a relay's address in a browser. It lists what is live, as text, and plays it; the line that it shows for
// ffmpeg works, and so does the link that the publisher in the page offers.
func TestRelaysPage(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	p := b.OpenURL(t, "home", r.URL("http"))
	p.Says(t, "Nothing is live")
	early := b.OpenURL(t, "early", r.URL("http")+"#my%20film.hang")
	early.Become(t, player+`?.state === "offline"`)
	odd := `<img src=x onerror="document.title='taken'">`
	testproc.Start(t, "odd", r.Ours(t, "publish", "--synthetic", "--name", odd))
	p.Become(t, `document.querySelector("#live h2")?.textContent === `+quote(odd))

	p.Evaluate(t, `(() => { const name = document.getElementById("name"); name.value = "my film.hang"; name.dispatchEvent(new Event("input")); })()`, nil)
	var line string
	p.Evaluate(t, `document.querySelector("#lines code").textContent`, &line)
	dir := t.TempDir()
	for from, to := range map[string]string{testmedia.Clip(t): "in.mp4", testproc.Program(t, "moqmesh"): "moqmesh"} {
		if err := os.Symlink(from, filepath.Join(dir, to)); err != nil {
			t.Fatal(err)
		}
	}
	shell := exec.Command("bash", "-c", strings.Replace(line, "-re -i", "-loglevel error -re -stream_loop -1 -i", 1)+" & trap 'kill $(jobs -p)' TERM INT; wait")
	shell.Dir, shell.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	testproc.Start(t, "line", shell)
	p.Says(t, "2 broadcasts are live")
	early.Become(t, player+`.stats.frames > 0`)
	var embed string
	early.Evaluate(t, player+`.parentElement.querySelectorAll("details code")[1].textContent`, &embed)
	early.Evaluate(t, player+`.remove()`, nil)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html>", embed) }))
	defer site.Close()
	embedded := b.OpenURL(t, "embedded", site.URL)
	embedded.Become(t, player+`.stats?.frames > 0`)
	expect(t, embedded, `performance.getEntriesByType("resource").map((r) => r.name.split("/play/")[1]).filter((name) => name && !/speaker|soundworker/.test(name)).join()`, "bundle/moq-player.js")
	embedded.Evaluate(t, player+`.remove()`, nil)
	p.Evaluate(t, `document.querySelector('[aria-label="Play my film.hang"]').click()`, nil)
	p.Become(t, player+`?.stats.frames > 20`)
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"light", 1100}, {"dark", 390}} {
		p.Emulate(t, look.scheme, look.width)
		var wider bool
		if p.Evaluate(t, `document.documentElement.scrollWidth > innerWidth`, &wider); wider {
			t.Errorf("the page is wider than %d pixels", look.width)
		}
		p.Screenshot(t, fmt.Sprintf("home-%s-%d", look.scheme, look.width))
	}

	p.Evaluate(t, `(() => { `+publisher+`.setAttribute("height", "360"); `+publisher+`.publish("camera"); })()`, nil)
	p.Become(t, publisher+`.stats.pictures > 10`)
	var link, title string
	p.Evaluate(t, publisher+`.shadowRoot.getElementById("link").value`, &link)
	viewer := b.OpenURL(t, "shared", link)
	viewer.Become(t, player+`?.stats.frames > 10`)
	expect(t, viewer, `[...document.querySelectorAll("h2, input, button, code, moq-publisher")].filter((e) => e.checkVisibility()).length`, "1") // its name
	if p.Evaluate(t, `document.title`, &title); title != "Live on "+r.Addr {
		t.Errorf("the page's title is %q: a name was read as HTML", title)
	}
	t.Run("with a token", func(t *testing.T) { homeWithToken(t, b) })
}

// relayWithKey starts a relay that lets nobody in without a token, and returns a function that signs one.
func relayWithKey(t *testing.T) (*testrelay.Relay, func(pattern string, life time.Duration) string) {
	key, err := token.GenerateKey("ES256", "home", nil)
	if err != nil {
		t.Fatal(err)
	}
	public, err := key.Public()
	if err != nil {
		t.Fatal(err)
	}
	r := &testrelay.Relay{Kind: testrelay.Kinds["ours"], Addr: testproc.FreeAddr(t)}
	jwk, file := filepath.Join(t.TempDir(), "home.jwk"), filepath.Join(t.TempDir(), "relay.toml")
	for name, text := range map[string]string{jwk: string(public.JSON()), file: fmt.Sprintf(
		"[listen]\nbind = %[1]q\ntls.generate = [\"localhost\"]\n[web]\nhttp.listen = %[1]q\ningest = [\"rtmp://in.example/live\"]\n[auth]\nkey = %[2]q\n", r.Addr, jwk)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.Process = testproc.Start(t, "relay", exec.Command(r.Program(t), file))
	r.AwaitReady(t)
	return r, func(pattern string, life time.Duration) string {
		p, err := token.ParsePattern(pattern)
		if err != nil {
			t.Fatal(err)
		}
		both := token.Patterns{p}
		signed, err := key.Sign(token.Claims{Scope: token.Scope{Publish: both, Subscribe: both}, Expires: time.Now().Add(life)})
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
}

// homeWithToken opens the page of such a relay.
func homeWithToken(t *testing.T, b *testbrowser.Browser) {
	r, signFor := relayWithKey(t)
	sign := func(pattern string) string { return signFor(pattern, time.Hour) }
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--synthetic", "--name", "mine/cam", "--jwt", sign("**")))
	testproc.Start(t, "other", r.Ours(t, "publish", "--synthetic", "--name", "other/cam", "--jwt", sign("**")))

	p := b.OpenURL(t, "closed", r.URL("http"))
	p.Says(t, "You need a token to watch here")
	p.Evaluate(t, `location.hash = "?jwt=`+sign("mine/**")+`"`, nil)
	p.Says(t, "1 broadcast is live")
	var text string
	p.Evaluate(t, `document.body.innerText`, &text)
	if !strings.Contains(text, "mine/cam") || !strings.Contains(text, "cam.hang?token=TOKEN") || strings.Contains(text, "other/cam") || strings.Contains(text, "eyJ") {
		t.Errorf("the page shows\n%s", text)
	}
}

const player = `document.querySelector("moq-player")`

// Below a path of a proxy, the relay's page plays over a WebSocket and shares links with that path.
func TestRelaysPageBelowAPath(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	target, err := url.Parse(r.URL("http"))
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(http.StripPrefix("/live", httputil.NewSingleHostReverseProxy(target)))
	t.Cleanup(proxy.Close)
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--media", "--loop", "--name", "film.hang", testmedia.Clip(t)))
	link := proxy.URL + "/live/#film.hang"
	p := b.OpenURL(t, "home", link)
	p.Become(t, player+`?.stats.frames > 0`)
	expect(t, p, player+`.parentElement.querySelector("details code").textContent`, link)
}
