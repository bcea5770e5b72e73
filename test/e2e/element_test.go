//go:build e2e

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/web"
)

// strictPage opens an empty page with the strictest policy that docs/reference/embedding.md allows. The page lacks some globals, and
// has both elements defined.
func strictPage(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay, without ...string) testbrowser.Page {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("GET /moqmesh/", http.StripPrefix("/moqmesh/", http.FileServerFS(web.Files)))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Security-Policy", fmt.Sprintf("default-src 'none'; script-src 'self'; img-src 'self'; media-src blob:; "+
			"connect-src https://%[1]s wss://%[1]s http://%[1]s ws://%[1]s; require-trusted-types-for 'script'; trusted-types 'none'", r.Addr))
		_, _ = fmt.Fprint(w, "<!doctype html><body>")
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p := b.OpenURL(t, "strict", server.URL)
	p.Evaluate(t, `(async () => {
		for (const name of `+jsonOf(t, append(without, ""))+`) delete globalThis[name];
		await Promise.all([import("/moqmesh/moq-player.js"), import("/moqmesh/moq-publisher.js")]);
	})()`, nil)
	return p
}

func jsonOf(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// addPlayer replaces the page's player as a framework would: it sets properties before it connects the element.
// window.events lists the types of its events, and window.part finds an element of its shadow root.
func addPlayer(t *testing.T, p testbrowser.Page, properties map[string]any) {
	t.Helper()
	p.Evaluate(t, `(() => {
		const player = Object.assign(document.createElement("moq-player"), `+jsonOf(t, properties)+`), events = window.events = [];
		for (const type of ["loadedmetadata", "playing", "play", "pause", "volumechange", "ended", "error"]) player.addEventListener(type, () => events.push(type));
		player.style.maxWidth = "640px";
		window.part = (selector) => player.shadowRoot.querySelector(selector);
		document.body.replaceChildren(player);
		window.firstLatency = player.stats.latency;
	})()`, nil)
}

// publishClip publishes a small film in a loop, and returns its name.
func publishClip(t *testing.T, r *testrelay.Relay) string {
	t.Helper()
	name := testproc.Unique("clip") + ".hang"
	testmedia.Publish(t, r, name, loopClip(t, "-c copy"))
	return name
}

// loopClip repeats a small film in real time, as MPEG-TS.
func loopClip(t *testing.T, options string) *exec.Cmd {
	t.Helper()
	return loopFile(t, testmedia.Clip(t), options)
}

func loopFile(t *testing.T, path, options string) *exec.Cmd {
	t.Helper()
	args := append([]string{"-loglevel", "error", "-re", "-stream_loop", "-1", "-i", path}, strings.Fields(options+" -f mpegts -")...)
	return exec.Command(testproc.Tool(t, "ffmpeg"), args...)
}

// expect compares the value of an expression, as text.
func expect(t *testing.T, p testbrowser.Page, expression, want string) {
	t.Helper()
	var got string
	if p.Evaluate(t, "String("+expression+")", &got); got != want {
		t.Errorf("%s is %q, want %q", expression, got, want)
	}
}

// awaitFrames waits for ten more pictures.
func awaitFrames(t *testing.T, p testbrowser.Page) {
	t.Helper()
	var shown int
	p.Evaluate(t, player+".stats.frames", &shown)
	p.Become(t, fmt.Sprintf(`%s.stats.frames > %d && %[1]s.state === "live"`, player, shown+10))
}

var engines = map[string][]string{"WebCodecs": nil, "MSE": {"VideoDecoder"}}

// TestPlayerAsMediaElement uses the player by its properties, events and controls, with both engines.
func TestPlayerAsMediaElement(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	for engine, without := range engines {
		t.Run(engine, func(t *testing.T) {
			p, name := strictPage(t, b, r, without...), testproc.Unique("element")+".hang"
			addPlayer(t, p, map[string]any{
				"src": r.URL("https") + name, "certificate": r.Fingerprint, "muted": true, "volume": 0.5, "poster": "/moqmesh/icon.svg",
				"words": map[string]string{"offline": "{name} kommt gleich"},
			})
			p.Become(t, `part("#state").textContent === "`+name+` kommt gleich"`)
			expect(t, p, `[firstLatency === null, part("img").hidden, `+player+`.getAttribute("volume"), `+player+`.hasAttribute("muted")]`, "true,false,0.5,true")
			publisher := testmedia.Publish(t, r, name, loopClip(t, "-c copy -map 0:v -map 0:a -map 0:a"))
			awaitFrames(t, p)
			expect(t, p, `[part("img").hidden, `+player+`.videoWidth, `+player+`.duration, events.slice(0, 2)]`, "true,320,Infinity,loadedmetadata,playing")

			p.Click(t, "moq-player #stage")
			p.Press(t, "m")
			p.Press(t, "ArrowUp")
			expect(t, p, `[`+player+`.muted, `+player+`.volume, events.includes("volumechange")]`, "false,0.6,true")
			p.Press(t, "Space")
			expect(t, p, `[`+player+`.paused, `+player+`.state, events.at(-1)]`, "true,paused,pause")
			p.Become(t, player+`.stats.bitrate === 0 && `+player+`.stats.transport !== ""`)
			p.Screenshot(t, "player-paused-"+engine)
			p.Click(t, "moq-player #resume")
			awaitFrames(t, p)

			p.Evaluate(t, `(() => { part("#audio").selectedIndex = 1; part("#audio").dispatchEvent(new Event("change")); })()`, nil)
			expect(t, p, player+`.audioTrackNames.indexOf(`+player+`.audioTrack)`, "1")
			awaitFrames(t, p)
			p.Screenshot(t, "player-live-"+engine)

			p.Evaluate(t, player+`.controls = false`, nil)
			expect(t, p, `part("#bar").checkVisibility()`, "false")
			publisher.Stop()
			p.Become(t, player+`.ended && events.includes("ended")`)
			if log := p.Console(t); strings.Contains(log, "uncaught") {
				t.Errorf("the console says:\n%s", log)
			}
		})
	}
}

// TestPlayerHiddenWithMSE: an element plays only where all its SourceBuffers have data. It must play on in a hidden page, and
// when the publisher returns with other kinds of tracks.
func TestPlayerHiddenWithMSE(t *testing.T) {
	t.Parallel()
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("hidden")+".hang"
	p := strictPage(t, b, r, engines["MSE"]...)
	p.Evaluate(t, `Object.defineProperty(document, "hidden", { value: true, configurable: true }).hidden`, nil)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	for _, tracks := range []string{"-c copy -an", "-c copy", "-c copy -an"} {
		publisher := testmedia.Publish(t, r, name, loopClip(t, tracks))
		awaitFrames(t, p)
		publisher.Stop()
		p.Become(t, player+`.ended`)
	}
}

const hevc = "-r 5 -c:v:0 libx265 -preset ultrafast -x265-params log-level=none:keyint=5 -c:a copy"

// TestPlayerSkipsUnknownCodec: Chromium without a GPU has no H.265, and plays the smaller rendition in H.264.
func TestPlayerSkipsUnknownCodec(t *testing.T) {
	t.Parallel()
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("mixed")+".hang"
	testmedia.Publish(t, r, name, loopClip(t, hevc+" -map 0:v -map 0:v -s:v:0 160x120 -s:v:1 128x96 -c:v:1 libx264 -g 5"))
	p := strictPage(t, b, r)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	p.Become(t, player+`.videoHeight === 96 && `+player+`.state === "live"`)
}

// TestPlayerSaysWhy: each reason why nothing plays has its own state and words, over both transports.
func TestPlayerSaysWhy(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r, sign := relayWithKey(t)
	all := sign("**", time.Hour)
	testproc.Start(t, "data", r.Ours(t, "publish", "--synthetic", "--name", "data", "--jwt", all))
	testmedia.PipeInto(t, r.Ours(t, "publish", "--name", "hevc.hang", "--media", "--jwt", all),
		loopClip(t, hevc+" -s 128x96"))
	p := strictPage(t, b, r)
	for _, scheme := range []string{"https", "http"} {
		for _, tc := range []struct{ state, says, name, token string }{
			{state: "unauthorized", says: "You need a token"},
			{state: "rejected", says: "does not accept", token: all[:len(all)-8] + "AAAAAAAA"},
			{state: "expired", says: "has expired", token: sign("**", -time.Hour)},
			{state: "forbidden", says: "not for this broadcast", token: sign("other/**", time.Hour)},
			{state: "offline", says: "“dtaa” is not live", name: "dtaa", token: all},
			{state: "empty", says: "no video or audio", name: "#data?jwt=" + all},
			{state: "unsupported", says: "cannot play the video (h", name: "hevc.hang", token: all},
		} {
			t.Run(scheme+"/"+tc.state, func(t *testing.T) {
				addPlayer(t, p, map[string]any{"src": r.URL(scheme) + cmp.Or(tc.name, "data"), "token": tc.token, "certificate": r.Fingerprint})
				p.Become(t, player+`.state === "`+tc.state+`" && part("#state").textContent.includes("`+tc.says+`")`)
				expect(t, p, `events.includes("error") && `+player+`.error.state === `+player+`.state`, fmt.Sprint(tc.state != "offline" && tc.state != "empty"))
			})
		}
	}
	p.Screenshot(t, "player-unsupported")
	addPlayer(t, p, map[string]any{"src": r.URL("https") + "data", "token": all})
	p.Become(t, player+`.state === "untrusted"`)
	addPlayer(t, p, nil)
	expect(t, p, `[`+player+`.state, getComputedStyle(part("#play")).visibility]`, "unset,hidden")
}

// TestPublisherPreview: a presenter sees the camera and the level of the microphone, and chooses a device, before going live.
func TestPublisherPreview(t *testing.T) {
	t.Parallel()
	b, r, name := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{}), testproc.Unique("preview")+".hang"
	p := strictPage(t, b, r)
	p.Evaluate(t, `(() => {
		const publisher = Object.assign(document.createElement("moq-publisher"), `+
		jsonOf(t, map[string]any{"src": r.URL("https") + name, "certificate": r.Fingerprint, "muted": true})+`);
		publisher.setAttribute("height", "180");
		publisher.style.maxWidth = "480px";
		window.part = (selector) => publisher.shadowRoot.querySelector(selector);
		window.microphone = () => part("video").srcObject.getAudioTracks()[0];
		document.body.append(publisher);
	})()`, nil)
	p.Click(t, "moq-publisher #preview")
	p.Become(t, `part("#microphones").length > 1 && part("#mute").ariaPressed === "true"`)
	p.Click(t, "moq-publisher #mute")
	p.Evaluate(t, `setInterval(() => { window.heard ||= part("#level").value > 0.3; }, 20)`, nil) // the fake microphone beeps
	p.Become(t, `window.heard === true`)
	p.Evaluate(t, `(() => { window.first = microphone(); part("#microphones").selectedIndex = 1; part("#microphones").dispatchEvent(new Event("change")); })()`, nil)
	p.Become(t, `first.readyState === "ended" && microphone().getSettings().deviceId === `+publisher+`.microphone`)
	p.Screenshot(t, "publisher-preview")
	if names, err := r.Get("/announced"); err != nil || names != "" {
		t.Errorf("during the preview the relay announces %q, %v", names, err)
	}

	p.Evaluate(t, `void (window.chosen = microphone())`, nil)
	p.Click(t, "moq-publisher #camera")
	r.AwaitAnnounced(t, name)
	expect(t, p, `microphone() === chosen`, "true")
	p.Click(t, "moq-publisher #stop")
	p.Become(t, `chosen.readyState === "ended"`)
}
