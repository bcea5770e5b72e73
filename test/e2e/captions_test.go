//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestPlayerShowsCaptions: on a page with Trusted Types, either engine shows the captions of video with B-frames, live and rewound.
// The parser is loaded only when captions are switched on.
func TestPlayerShowsCaptions(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	origin, edge := testmedia.StartRecorded(t)
	name := testproc.Unique("captions") + ".hang"
	testproc.Start(t, "publisher", origin.Ours(t, "publish", "--name", name, "--media", "--loop", testmedia.CaptionedClip(t)))
	const loaded = `performance.getEntriesByType("resource").some((r) => r.name.endsWith("/cea608.js"))`
	shows := func(text string) string { return `part("#captions").textContent === ` + jsonOf(t, text) }
	pages := []testbrowser.Page{strictPage(t, b, edge), strictPage(t, b, edge, "VideoDecoder")}
	for _, p := range pages {
		addPlayer(t, p, map[string]any{"src": edge.URL("https") + name, "certificate": edge.Fingerprint})
		p.Become(t, player+`.state === "live" && `+player+`.textTracks.length === 2`)
		expect(t, p, `[...`+player+`.textTracks].map((t) => [t.id, t.kind, t.mode])`, "CC1,captions,disabled,CC3,captions,disabled")
		expect(t, p, loaded, "false")
		p.Evaluate(t, `window.tracks = `+player+`.textTracks; window.seen = new Set();
			tracks[0].oncuechange = () => seen.add(tracks[0].activeCues[0]?.getCueAsHTML().textContent); tracks[0].mode = "showing"`, nil)
	}
	for _, p := range pages {
		p.Become(t, jsonOf(t, testmedia.Captions["CC1"])+`.every((text) => seen.has(text))`)
		expect(t, p, loaded, "true")
		p.Become(t, player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 4`)
		p.Evaluate(t, player+`.currentTime = 0; `+player+`.addEventListener("seeked", () => {
			seen.clear();
			window.rewound = true;
		})`, nil)
	}
	for _, p := range pages {
		p.Become(t, `window.rewound === true && `+player+`.state === "replay" && `+jsonOf(t, testmedia.Captions["CC1"])+`.every((text) => seen.has(text))`)
		p.Evaluate(t, `tracks[0].oncuechange = () => queueMicrotask(() => { if (`+shows(testmedia.Captions["CC1"][2])+`) `+player+`.pause(); }); 0`, nil)
	}
	for _, p := range pages {
		p.Become(t, player+`.paused`)
		p.Screenshot(t, "captions")
		p.Evaluate(t, `Object.assign(`+player+`.style, { width: "320px", height: "640px" }); 0`, nil)
		p.Become(t, `Math.abs(part("#captions").offsetHeight - 320 * `+player+`.videoHeight / `+player+`.videoWidth) < 2`) // on the picture
		p.Evaluate(t, `tracks[0].mode = "disabled"; tracks[1].mode = "showing"`, nil)
		p.Become(t, jsonOf(t, testmedia.Captions["CC3"])+`.includes(part("#captions").textContent)`)
		p.Evaluate(t, `tracks[1].mode = "hidden"`, nil)
		p.Become(t, shows("")+` && tracks[1].activeCues.length === 1`)
		p.Evaluate(t, player+`.src += ".other"`, nil)
		p.Become(t, `tracks.length === 0`)
		if log := p.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "Content Security Policy") {
			t.Error(log)
		}
	}
}
