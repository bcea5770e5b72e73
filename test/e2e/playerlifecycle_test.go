//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// tinyVideo has ffmpeg encode video that costs next to nothing to play.
const tinyVideo = "-c:a copy -c:v libx264 -preset ultrafast -tune zerolatency -r 15 -g 5 -s 64x48"

// TestRemovedPlayersAreCollected mounts players as a single-page app does, lets each play with audio and captions, and
// removes it. None may stay in the heap. The long form mounts 100 in each case.
func TestRemovedPlayersAreCollected(t *testing.T) {
	t.Parallel()
	const batch = 2
	players := 2 * batch
	if testtool.Long {
		players = 100
	}
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	testmedia.Publish(t, r, "cam.hang", loopFile(t, testmedia.CaptionedClip(t), "-c copy"))
	for _, tc := range []struct {
		name, scheme string
		open         func(*testing.T) testbrowser.Page
	}{
		{"WebCodecs", "https", func(t *testing.T) testbrowser.Page {
			p := b.OpenURL(t, "plain", servePlayer(t, http.NewServeMux()))
			p.Evaluate(t, `import("/moqmesh/moq-player.js").then(() => true)`, nil)
			return p
		}},
		{"WebCodecs without a worker", "https", func(t *testing.T) testbrowser.Page { return strictPage(t, b, r) }},
		{"MSE over a WebSocket", "http", func(t *testing.T) testbrowser.Page { return strictPage(t, b, r, engines["MSE"]...) }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p := tc.open(t)
			source := jsonOf(t, map[string]any{"src": r.URL(tc.scheme) + "cam.hang", "certificate": r.Fingerprint, "style": "width: 64px"})
			p.Evaluate(t, `window.refs = []; window.mounted = () => [...document.body.children]; 0`, nil)
			for range players / batch {
				p.Evaluate(t, fmt.Sprintf(`for (let i = 0; i < %d; i++) {
					const player = document.body.appendChild(Object.assign(document.createElement("moq-player"), %s));
					player.timedEvents().addEventListener("event", () => player.pause());
					player.textTracks.onaddtrack = ({ track }) => { track.mode = "showing"; };
					refs.push(new WeakRef(player));
				}`, batch, source), nil)
				p.Become(t, `mounted().every(({ stats, textTracks }) => stats.frames > 2 && stats.sound && textTracks.length > 0)`)
				p.Evaluate(t, `document.body.replaceChildren()`, nil)
			}
			testproc.Eventually(t, "the players are collected", func() error {
				var left int
				p.CollectGarbage(t)
				p.Evaluate(t, `refs.filter((ref) => ref.deref()).length`, &left)
				if left > 0 {
					return fmt.Errorf("%w: %d of %d are left", testproc.ErrNotYet, left, players)
				}
				return nil
			})
		})
	}
}

// TestPlayerOutOfSight: a player waits for play() without autoplay, and stays live on its session without receiving video while
// it is scrolled away or not displayed. The broadcast has no audio, so nothing at all arrives then.
func TestPlayerOutOfSight(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	testmedia.Publish(t, r, "cam.hang", loopClip(t, tinyVideo+" -an"))
	p := strictPage(t, b, r)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + "cam.hang", "certificate": r.Fingerprint, "autoplay": false, "hidden": true})
	p.Become(t, player+`.videoRenditions.length === 1`)
	expect(t, p, `[`+player+`.paused, `+player+`.state, `+player+`.stats.frames]`, "true,paused,0")

	resting := player + `.stats.hidden && ` + player + `.stats.bitrate === 0 && ` + player + `.state === "live"`
	p.Evaluate(t, player+`.play()`, nil)
	p.Become(t, player+`.videoWidth === 64 && `+resting)
	p.Evaluate(t, player+`.hidden = false`, nil)
	awaitFrames(t, p)
	p.Evaluate(t, `document.body.style.paddingBottom = "400vh"; scrollTo(0, 3 * innerHeight)`, nil)
	p.Become(t, resting)
	p.Evaluate(t, `scrollTo(0, 0)`, nil)
	awaitFrames(t, p)

	p.Evaluate(t, player+`.src += "?again"`, nil)
	expect(t, p, player+`.paused`, "true")
	p.Evaluate(t, player+`.src += "&again"; `+player+`.play()`, nil)
	awaitFrames(t, p)
	expectNoExceptions(t, p)
}

// TestPlayerInAFrameOutOfSight: Chromium does not draw a frame of another origin that is off screen, so a player in it never gets
// to show its first picture. It stops receiving video all the same.
func TestPlayerInAFrameOutOfSight(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	testmedia.Publish(t, r, "cam.hang", loopClip(t, tinyVideo+" -an"))
	mux := http.NewServeMux()
	mux.HandleFunc("GET /embed", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `<!doctype html><moq-player src="%scam.hang" certificate="%s"></moq-player><script type="module">
			import "/moqmesh/moq-player.js";
			setInterval(() => parent.postMessage(%s.stats, "*"), 100);
		</script>`, r.URL("https"), r.Fingerprint, player)
	})
	p := b.OpenURL(t, "embedder", servePlayer(t, http.NewServeMux()))
	p.Evaluate(t, `window.stats = {}; window.onmessage = ({ data }) => { stats = data; };
		document.body.innerHTML = '<iframe src="`+servePlayer(t, mux)+`/embed" style="margin-top: 400vh"></iframe>'`, nil)
	p.Become(t, `stats.hidden === true && stats.transport !== "" && stats.bitrate === 0`)
	p.Evaluate(t, `document.querySelector("iframe").scrollIntoView()`, nil)
	p.Become(t, `!stats.hidden && stats.frames > 10`)
}

// TestPlayerOnAnIPhone gives Chromium an iPhone's API for full screen, with WebKit's rules: only a video element has it, and only
// one that has loaded its metadata. This tests the player's side; no iPhone has run it.
func TestPlayerOnAnIPhone(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	testmedia.Publish(t, r, "cam.hang", loopClip(t, tinyVideo))
	p := strictPage(t, b, r)
	p.Evaluate(t, `(() => {
		delete Document.prototype.fullscreenEnabled;
		delete Element.prototype.requestFullscreen;
		const change = (video, on) => {
			video.webkitDisplayingFullscreen = on;
			video.dispatchEvent(new Event(on ? "webkitbeginfullscreen" : "webkitendfullscreen"));
		};
		HTMLVideoElement.prototype.webkitExitFullscreen = function () { change(this, false); };
		HTMLVideoElement.prototype.webkitEnterFullscreen = function () {
			if (this.readyState === 0) throw new DOMException("no video yet", "InvalidStateError");
			change(this, true);
		};
	})()`, nil)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + "cam.hang", "certificate": r.Fingerprint})
	awaitFrames(t, p)
	p.Evaluate(t, player+`.pause()`, nil) // the video element would get no frame, and leave the player black
	expect(t, p, `[`+player+`.webkitSupportsFullscreen, part("#full").hidden, part("#float").hidden]`, "false,true,true")
	p.Evaluate(t, player+`.play()`, nil)
	awaitFrames(t, p)
	p.Evaluate(t, `part("#full").click()`, nil)
	p.Become(t, `part("canvas").hidden && !part("video").paused`)
	p.Evaluate(t, `if (!`+player+`.webkitDisplayingFullscreen) part("#full").click()`, nil) // on a busy machine the video comes too late for the first tap
	p.Become(t, player+`.webkitPresentationMode === "fullscreen" && !part("#full").hidden`)

	p.Evaluate(t, player+`.src += "?another"`, nil)
	awaitFrames(t, p)
	expect(t, p, `[part("canvas").hidden, `+player+`.paused]`, "true,false")
	// The system's own pause button. It is pressed until the player follows, since an engine that waits for media pauses the element too.
	p.Become(t, player+`.paused || (part("video").pause(), false)`)
	p.Evaluate(t, `void part("video").play().catch(() => {})`, nil)
	awaitFrames(t, p)
	p.Evaluate(t, player+`.webkitExitFullscreen()`, nil)
	expect(t, p, `part("canvas").hidden`, "false")
	awaitFrames(t, p)
	expectNoExceptions(t, p)
}

func expectNoExceptions(t *testing.T, p testbrowser.Page) {
	t.Helper()
	if log := p.Console(t); strings.Contains(log, "uncaught") {
		t.Errorf("the console says:\n%s", log)
	}
}
