//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// startOneServer runs a fleet of one relay, with an archive and an ingest. It returns a private stream that is recorded,
// and the address for RTMP.
func startOneServer(t *testing.T) (f *testfleet.Fleet, stream, rtmp string) {
	f = testfleet.New(t, testfleet.Options{TLS: true})
	stream = f.StartWithStream(t, controlapi.Fields{"record": true, "rewind": true}).ID
	f.StartServices(t, f.Archive, f.Ingest)
	return f, stream, f.Ingest.Addr
}

// lookAt checks that a page fits a desktop and a phone, and takes screenshots in both colour schemes.
func lookAt(t *testing.T, p testbrowser.Page, name string) {
	t.Helper()
	for _, width := range []int64{360, 1280} {
		for _, scheme := range []string{"light", "dark"} {
			p.Emulate(t, scheme, width)
			p.Screenshot(t, fmt.Sprint(name, "-", scheme, "-", width))
		}
		fits(t, p, name, width)
	}
}

// TestPrivateStreamInThePlayer: the watch page and a page of another origin play a private stream, and keep their position
// when they get a new token, also after a kick.
func TestPrivateStreamInThePlayer(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	f, stream, rtmp := startOneServer(t)
	seat := func() map[string]any {
		return f.Call(t, "POST", "/v1/tokens/viewer", f.Account, `{"stream":"`+stream+`"}`)
	}
	p := b.OpenURL(t, "watch", f.API+"/watch/"+stream)
	p.Become(t, player+`.error?.message === "This stream is private or does not exist"`)
	p.Evaluate(t, `location.hash = "token=wrong"`, nil)
	p.Become(t, player+`.error?.message === "This link is not valid"`)

	key := f.Call(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, "")["key"].(string)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-f", "flv", "rtmp://"+rtmp+"/live/"+key))
	first := seat()
	p.Evaluate(t, fmt.Sprintf(`location.hash = "token=%s"`, first["token"]), nil)
	p.Become(t, fmt.Sprintf(`!location.hash.includes(%q)`, first["token"])) // it has been renewed
	p.Reload(t)
	p.Become(t, player+`.state === "live" && `+player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 3`)
	lookAt(t, p, "watch")
	p.Evaluate(t, `window.events = []; for (const type of ["emptied", "refused", "relay"]) `+player+`.addEventListener(type, () => events.push(type));`+
		player+`.pause(); `+player+`.currentTime = 1`, nil)
	p.Become(t, `!`+player+`.seeking`)
	f.Call(t, "DELETE", "/v1/tokens/"+first["token_id"].(string), f.Account, "")
	p.Become(t, `events.includes("refused")`)
	p.Evaluate(t, fmt.Sprintf(`events.length = 0; %s.token = %q`, player, seat()["token"]), nil)
	p.Become(t, `events.includes("relay")`)
	expect(t, p, `[events.includes("emptied"), Math.round(`+player+`.currentTime)]`, "false,1")
	p.Evaluate(t, player+`.play()`, nil)
	awaitReplayFrames(t, p)
	if log := p.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "Content Security Policy") {
		t.Error(log)
	}

	site := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `<!doctype html><script type="module" src="%s/play/bundle/moq-player.js"></script><body>`, f.API)
	}))
	t.Cleanup(site.Close)
	p = b.OpenURL(t, "embedded", site.URL)
	addPlayer(t, p, map[string]any{"api": f.API, "descriptor": seat()})
	awaitFrames(t, p)
	p.Become(t, player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 3`)
	p.Evaluate(t, player+`.addEventListener("token", ({ target, detail }) => { target.token = detail.token; })`, nil) // as frameworks do
	p.Evaluate(t, fmt.Sprintf(`%s.addEventListener("relay", () => { window.moved = true; }); %[1]s.currentTime = 0; %[1]s.token = %q`, player, seat()["token"]), nil)
	p.Become(t, `window.moved === true`)
	awaitReplayFrames(t, p)
}
