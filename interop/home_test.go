package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// TestRelaysPage opens a relay's address in a browser. It lists what is live, as text, and plays it; the line that it shows for
// ffmpeg works, and so does the link that the publisher in the page offers.
func TestRelaysPage(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	r := startRelay(t, relayConfig{})
	p := b.openURL(t, "home", r.url("http"))
	p.says(t, "Nothing is live")
	odd := `<img src=x onerror="document.title='taken'">`
	start(t, "odd", r.ours(t, "publish", "--synthetic", "--name", odd))
	p.become(t, `document.querySelector("#live h2")?.textContent === `+quote(odd))

	p.evaluate(t, `(() => { const name = document.getElementById("name"); name.value = "my film.hang"; name.dispatchEvent(new Event("input")); })()`, nil)
	var line string
	p.evaluate(t, `document.querySelector("#lines code").textContent`, &line)
	dir := t.TempDir()
	for from, to := range map[string]string{clip(t): "in.mp4", ourProgram(t, "moqmesh"): "moqmesh"} {
		if err := os.Symlink(from, filepath.Join(dir, to)); err != nil {
			t.Fatal(err)
		}
	}
	shell := exec.Command("bash", "-c", strings.Replace(line, "-re -i", "-loglevel error -re -stream_loop -1 -i", 1)+" & trap 'kill $(jobs -p)' TERM INT; wait")
	shell.Dir, shell.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	start(t, "line", shell)
	p.says(t, "2 broadcasts are live")
	p.evaluate(t, `document.querySelector('[aria-label="Play my film.hang"]').click()`, nil)
	p.become(t, player+`?.stats.frames > 20`)
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"light", 1100}, {"dark", 390}} {
		p.emulate(t, look.scheme, look.width)
		var wider bool
		if p.evaluate(t, `document.documentElement.scrollWidth > innerWidth`, &wider); wider {
			t.Errorf("the page is wider than %d pixels", look.width)
		}
		p.screenshot(t, fmt.Sprintf("home-%s-%d", look.scheme, look.width))
	}

	p.evaluate(t, `(() => { `+publisher+`.setAttribute("height", "360"); `+publisher+`.publish("camera"); })()`, nil)
	p.become(t, publisher+`.stats.pictures > 10`)
	var link, title string
	p.evaluate(t, publisher+`.shadowRoot.getElementById("link").value`, &link)
	viewer := b.openURL(t, "shared", link)
	viewer.become(t, player+`?.stats.frames > 10`)
	if p.evaluate(t, `document.title`, &title); title != "Live on "+r.addr {
		t.Errorf("the page's title is %q: a name was read as HTML", title)
	}
	t.Run("with a token", func(t *testing.T) { homeWithToken(t, b) })
}

// homeWithToken opens the page of a relay that lets nobody in without a token.
func homeWithToken(t *testing.T, b *browser) {
	key, err := token.GenerateKey("ES256", "home", nil)
	if err != nil {
		t.Fatal(err)
	}
	public, err := key.Public()
	if err != nil {
		t.Fatal(err)
	}
	r := &relay{kind: kinds["ours"], addr: freeAddr(t)}
	jwk, file := filepath.Join(t.TempDir(), "home.jwk"), filepath.Join(t.TempDir(), "relay.toml")
	for name, text := range map[string]string{jwk: string(public.JSON()), file: fmt.Sprintf(
		"[listen]\nbind = %[1]q\ntls.generate = [\"localhost\"]\n[web]\nhttp.listen = %[1]q\ningest = [\"rtmp://in.example/live\"]\n[auth]\nkey = %[2]q\n", r.addr, jwk)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.process = start(t, "relay", exec.Command(r.program(t), file))
	r.awaitReady(t)
	sign := func(pattern string) string {
		p, err := token.ParsePattern(pattern)
		if err != nil {
			t.Fatal(err)
		}
		both := token.Patterns{p}
		signed, err := key.Sign(token.Claims{Scope: token.Scope{Publish: both, Subscribe: both}, Expires: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
	start(t, "publisher", r.ours(t, "publish", "--synthetic", "--name", "mine/cam", "--jwt", sign("**")))
	start(t, "other", r.ours(t, "publish", "--synthetic", "--name", "other/cam", "--jwt", sign("**")))

	p := b.openURL(t, "closed", r.url("http"))
	p.says(t, "You need a token to watch here")
	p.evaluate(t, `location.hash = "?jwt=`+sign("mine/**")+`"`, nil)
	p.says(t, "1 broadcast is live")
	var text string
	p.evaluate(t, `document.body.innerText`, &text)
	if !strings.Contains(text, "mine/cam") || !strings.Contains(text, "cam.hang?token=TOKEN") || strings.Contains(text, "other/cam") || strings.Contains(text, "eyJ") {
		t.Errorf("the page shows\n%s", text)
	}
}

const player = `document.querySelector("moq-player")`
