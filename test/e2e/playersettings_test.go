//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq/client"
)

func chooseSetting(t *testing.T, p testbrowser.Page, id, text string) {
	t.Helper()
	p.Evaluate(t, fmt.Sprintf(`((menu) => {
		[...menu.options].find((option) => option.text === %q).selected = true;
		menu.dispatchEvent(new Event("change"));
	})(part(%q))`, text, id), nil)
}

// TestPlayerSettings plays a broadcast with captions, two Opus tracks and a transcoder, on a phone that cannot decode Opus.
func TestPlayerSettings(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{More: "[cluster]\ninternal_peers = [\"127.0.0.1\"]\n"})
	testmedia.StartTranscoder(t, r, "--ladder", "54p:10k")
	testmedia.Publish(t, r, "cam.hang", loopFile(t, testmedia.CaptionedClip(t), "-re -f lavfi -i sine=sample_rate=48000 -map 0:v -map 1:a -map 1:a -c:v copy -c:a libopus"))
	for engine, without := range engines {
		t.Run(engine, func(t *testing.T) {
			p := strictPage(t, b, r, without...)
			p.Emulate(t, "light", 360)
			p.Evaluate(t, `(() => {
				const { isTypeSupported } = MediaSource;
				MediaSource.isTypeSupported = (type) => !type.includes("opus") && isTypeSupported(type);
				AudioDecoder.isConfigSupported = async ({ codec }) => ({ supported: codec !== "opus" });
			})()`, nil)
			addPlayer(t, p, map[string]any{"src": r.URL("https") + "cam.hang", "certificate": r.Fingerprint, "buffer": 1})
			p.Become(t, `part("#quality").length === 4 && part("#subtitles").length === 3 && part("#note").hidden && `+player+`.stats.behind >= 1000`)
			p.Click(t, "moq-player #settings")
			p.Screenshot(t, "settings-"+engine)
			expect(t, p, `["#quality", "#audio", "#subtitles"].map((id) => {
				const row = part(id).getBoundingClientRect(), all = `+player+`.getBoundingClientRect();
				return row.width > 120 && row.height >= 40 && row.left >= all.left && row.right <= all.right && row.top >= all.top && row.bottom <= all.bottom;
			})`, "true,true,true")

			chooseSetting(t, p, "#subtitles", "CC1")
			expect(t, p, player+`.textTracks[0].mode`, "showing")
			chooseSetting(t, p, "#quality", "Audio only")
			p.Become(t, `part("#note").textContent === "Audio only" && `+player+`.stats.quality === 0`)
			p.Evaluate(t, `window.since = performance.now()`, nil)
			p.Become(t, `performance.now() > since + 2500 && `+player+`.state === "live"`) // by then only audio can keep it so
			chooseSetting(t, p, "#quality", "Automatic")
			p.Press(t, "Escape")
			expect(t, p, `part("#menu").hidden`, "true")
			p.Evaluate(t, player+`.style.width = "64px"`, nil)
			p.Become(t, player+`.videoHeight === 54`)
			p.Evaluate(t, player+`.style.width = ""`, nil)
			p.Become(t, player+`.videoHeight > 54`)
		})
	}
}

// TestPlayerFollowsReferences plays a catalog whose tracks are in other broadcasts. Its better renditions lie beyond the
// viewer's rights, or above the root.
func TestPlayerFollowsReferences(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r, sign := relayWithKey(t)
	all := sign("**", time.Hour)
	for _, name := range []string{"mine/cam.hang", "other/cam.hang"} {
		testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", name, "--jwt", all, "--media", "--loop", testmedia.Clip(t)))
	}
	type section struct {
		Renditions map[string]map[string]any `json:"renditions"`
	}
	var catalog struct {
		Video section `json:"video"`
		Audio section `json:"audio"`
	}
	testproc.Eventually(t, "the catalog", func() error {
		text, err := r.Get("/fetch/mine/cam.hang/catalog.json?jwt=" + all)
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(text), &catalog)
	})
	video := catalog.Video.Renditions
	video["video"]["broadcast"], catalog.Audio.Renditions["audio"]["broadcast"] = "./cam.hang", "./cam.hang"
	for name, path := range map[string]string{"forbidden": "../other/cam.hang", "outside": "../../cam.hang"} {
		video[name] = maps.Clone(video["video"])
		video[name]["broadcast"], video[name]["codedHeight"] = path, 360
	}
	mix, err := client.Publish(t.Context(), r.URL("http")+"?jwt="+all, "mine/mix.hang", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = mix.Close() }()
	if _, err := fmt.Fprint(mix.Track("catalog.json"), jsonOf(t, catalog)); err != nil {
		t.Fatal(err)
	}
	p := strictPage(t, b, r)
	addPlayer(t, p, map[string]any{"src": r.URL("https") + "mine/mix.hang", "certificate": r.Fingerprint, "token": sign("mine/**", time.Hour)})
	awaitFrames(t, p)
}
