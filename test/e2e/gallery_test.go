//go:build e2e && long

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/web"
)

// TestPlayerGallery shows the player in its states beside the browser's own player, light and dark, wide and at a phone's
// width. Nothing may stick out. The screenshots are for people to look at (go test -artifacts).
func TestPlayerGallery(t *testing.T) {
	b, clip := testbrowser.Shared(t), testmedia.Clip(t)
	r, sign := relayWithKey(t)
	all := sign("**", time.Hour)
	publish := func(name, options string) *testproc.Process {
		return testmedia.PipeInto(t, r.Ours(t, "publish", "--name", name, "--media", "--jwt", all), loopClip(t, options))
	}
	publish("live.hang", "-c copy -map 0:v -map 0:a -map 0:a")
	publish("hevc.hang", hevc+" -s 128x96")
	ending := publish("ended.hang", "-c copy")
	testproc.Start(t, "data", r.Ours(t, "publish", "--synthetic", "--name", "data", "--jwt", all))

	mux := http.NewServeMux()
	mux.Handle("GET /moqmesh/", http.StripPrefix("/moqmesh/", http.FileServerFS(web.Files)))
	mux.HandleFunc("GET /clip.mp4", func(w http.ResponseWriter, req *http.Request) { http.ServeFile(w, req, clip) })
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, `<!doctype html><meta name="color-scheme" content="light dark">
			<script type="module" src="moqmesh/bundle/moq-player.js"></script>
			<body style="display: grid; gap: 8px; grid-template-columns: repeat(auto-fill, minmax(340px, 1fr))">
			<video controls src="clip.mp4" style="width: 100%"></video>`)
	})
	site := httptest.NewServer(mux)
	defer site.Close()
	p := b.OpenURL(t, "gallery", site.URL)

	at := r.URL("https")
	players := []struct{ state, src, token string }{
		{"live", at + "live.hang", all}, {"paused", at + "live.hang", all}, {"ended", at + "ended.hang", all},
		{"offline", at + "the-final-of-the-regional-championship/camera-behind-the-northern-goal.hang", all},
		{"empty", at + "data", all}, {"unsupported", at + "hevc.hang", all}, {"unauthorized", at + "live.hang", ""},
		{"expired", at + "live.hang", sign("**", -time.Hour)}, {"forbidden", at + "live.hang", sign("other/**", time.Hour)},
		{"unreachable", "http://" + testproc.FreeAddr(t) + "/live.hang", ""}, {"unset", "", ""},
	}
	for _, each := range players {
		properties := map[string]string{"id": "is-" + each.state, "src": each.src, "token": each.token, "certificate": r.Fingerprint}
		p.Evaluate(t, `document.body.append(Object.assign(document.createElement("moq-player"), `+jsonOf(t, properties)+`))`, nil)
	}
	p.Become(t, `["#is-paused", "#is-ended"].every((id) => document.querySelector(id).stats.frames > 0)`)
	p.Evaluate(t, `document.querySelector("#is-paused").pause()`, nil)
	ending.Stop()
	for _, each := range players {
		p.Become(t, fmt.Sprintf(`document.querySelector("#is-%s").state === %[1]q`, each.state))
	}

	for _, scheme := range []string{"light", "dark"} {
		for _, width := range []int64{1600, 360} {
			p.Emulate(t, scheme, width)
			expect(t, p, `[...document.querySelectorAll("moq-player")].flatMap((player) => [...player.shadowRoot.querySelectorAll("p, button, select")]
				.filter((part) => part.checkVisibility() && part.getBoundingClientRect().right > player.getBoundingClientRect().right)
				.map((part) => player.id + " " + part.id))`, "")
			p.Screenshot(t, fmt.Sprintf("gallery-%s-%d", scheme, width))
		}
	}
}
