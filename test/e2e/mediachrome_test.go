//go:build e2e

package e2e

import (
	"net/http"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// mediaChromePage is the manual's example with more controls. It also keeps the handlers of the media session, which a page cannot
// read back, and the audio element that holds the session.
const mediaChromePage = `(async () => {
	window.handlers = {};
	const { setActionHandler } = MediaSession.prototype, { play } = HTMLAudioElement.prototype;
	MediaSession.prototype.setActionHandler = function (action, handler) { setActionHandler.call(this, action, handlers[action] = handler); };
	HTMLAudioElement.prototype.play = function () { return play.call(window.silence = this); };
	await Promise.all([import("/moqmesh/moq-player.js"), import("/media-chrome/index.js"), import("/media-chrome/menu/index.js")]);
	document.body.innerHTML = ` + "`" + `<media-controller autohide="-1" style="width: 640px">
		<moq-player slot="media" controls="none" title="The final" style="pointer-events: none"></moq-player>
		<media-rendition-menu hidden anchor="auto"></media-rendition-menu>
		<media-audio-track-menu hidden anchor="auto"></media-audio-track-menu>
		<media-control-bar>
			<media-play-button></media-play-button><media-live-button></media-live-button><media-time-range></media-time-range>
			<media-mute-button></media-mute-button><media-fullscreen-button></media-fullscreen-button>
			<media-rendition-menu-button></media-rendition-menu-button><media-audio-track-menu-button></media-audio-track-menu-button>
		</media-control-bar>
	</media-controller><aside></aside>` + "`" + `;
	window.controller = document.querySelector("media-controller");
	window.says = (name) => controller.getAttribute(name);
})()`

// TestPlayerInMediaChrome uses the player through media-chrome's controls and the media session, on a recorded broadcast with two
// renditions and two audio tracks. While it is rewound, the page moves it.
func TestPlayerInMediaChrome(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	publisher := testmedia.Publish(t, origin, "cam.hang", loopClip(t, tinyVideo+" -map 0:v -map 0:v -map 0:a -map 0:a -s:v:0 128x96"))
	mux := http.NewServeMux()
	library := http.Dir(testtool.Root(testbrowser.ToolsDir, "node_modules/media-chrome/dist"))
	mux.Handle("GET /media-chrome/", http.StripPrefix("/media-chrome/", http.FileServer(library)))
	p := b.OpenURL(t, "media-chrome", servePlayer(t, mux))
	p.Evaluate(t, mediaChromePage, nil)
	p.Evaluate(t, `void Object.assign(`+player+`, `+jsonOf(t, map[string]any{"src": edge.URL("https") + "cam.hang", "certificate": edge.Fingerprint})+`)`, nil)
	const live = player + `.state === "live" && says("mediatimeislive") !== null && says("mediapaused") === null`
	p.Become(t, live+` && says("mediastreamtype") === "live" && says("medialoading") === null && says("mediabuffered") !== null`)

	// media-chrome closes its menu when the video's size changes, so the player may not step down by itself meanwhile.
	p.Become(t, player+`.videoRenditions.length === 2`)
	p.Evaluate(t, player+`.videoRenditions.selectedIndex = 0`, nil)
	const menuHeight = `document.querySelector("media-rendition-menu").mediaHeight`
	p.Become(t, menuHeight+` === 96 && says("mediarenditionselected") === `+player+`.videoRenditions[0].id`)
	p.Click(t, "media-rendition-menu-button")
	p.Click(t, `media-rendition-menu media-chrome-menu-item:has-text("48p")`)
	p.Become(t, menuHeight+` === 48 && `+player+`.videoHeight === 48 && says("mediarenditionselected") === `+player+`.videoRenditions[1].id`)
	p.Click(t, "media-rendition-menu-button")
	p.Click(t, `media-rendition-menu media-chrome-menu-item:has-text("Auto")`)
	p.Become(t, player+`.videoRenditions.selectedIndex === -1 && says("mediarenditionselected") === null`)
	p.Click(t, "media-audio-track-menu-button")
	p.Click(t, `media-audio-track-menu media-chrome-menu-item >> nth=1`)
	p.Become(t, player+`.audioTrack === `+player+`.audioTrackNames[1] && says("mediaaudiotrackenabled") === `+player+`.audioTrack`)

	p.Become(t, `says("mediatargetlivewindow") === "Infinity" && Number(says("mediaseekable")?.split(":")[1]) > 4`)
	p.Become(t, `navigator.mediaSession.playbackState === "playing" && navigator.mediaSession.metadata.title === "The final" && silence.currentTime > 0`)
	p.Evaluate(t, `new MutationObserver(() => { window.spun = true; }).observe(controller, { attributeFilter: ["medialoading"] });
		handlers.seekbackward({ seekOffset: 1000 })`, nil)
	awaitReplayFrames(t, p)
	p.Become(t, `says("mediatimeislive") === null && says("medialoading") === null`)
	expect(t, p, `window.spun`, "true")
	p.Screenshot(t, "media-chrome")

	p.Click(t, "media-controller") // on the video
	p.Become(t, `says("mediapaused") !== null && navigator.mediaSession.playbackState === "paused" && silence.paused`)
	p.Evaluate(t, `window.held = `+player+`.currentTime; `+player+`.addEventListener("loadstart", () => { window.reloaded = true; });
		document.querySelector("aside").append(controller)`, nil)
	expect(t, p, `[`+player+`.currentTime === held, window.reloaded ?? false]`, "true,false")
	p.Click(t, "media-play-button")
	awaitReplayFrames(t, p)

	p.Evaluate(t, `silence.pause()`, nil) // as the system does for a phone call
	p.Become(t, `says("mediapaused") !== null`)
	p.Click(t, "media-live-button")
	p.Become(t, live)

	p.Click(t, "media-fullscreen-button")
	p.Become(t, `says("mediaisfullscreen") !== null && `+player+`.clientWidth === innerWidth`)
	p.Click(t, "media-mute-button")
	p.Become(t, player+`.muted && says("mediavolumelevel") === "off" && navigator.mediaSession.playbackState === "none" && handlers.play === null`)

	testproc.Terminate(t, publisher)
	p.Become(t, player+`.ended && Number.isFinite(`+player+`.duration)`)
	p.Click(t, "media-play-button") // it pauses first, since the player waits for the broadcast to return
	p.Become(t, `says("mediapaused") !== null`)
	p.Click(t, "media-play-button")
	awaitReplayFrames(t, p)
	expectNoExceptions(t, p)
}
