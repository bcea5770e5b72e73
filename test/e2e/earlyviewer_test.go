//go:build e2e

package e2e

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestViewersWhoComeEarly: two viewers open the watch page between a test of the encoder and the show. One waits, and gets the show.
// The other plays the test, and is told when the show begins.
func TestViewersWhoComeEarly(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	f, _, _ := startOneServer(t)
	stream := f.Call(t, "POST", "/v1/streams", f.Account, `{"namespace":"early","public":true,"record":true,"rewind":true,"with_key":true}`)
	id, address := stream["id"].(string), stream["ingest"].(map[string]any)["rtmp"].(string)
	trial := testproc.Start(t, "test", testmedia.Encoder(t, "600", "-s", "160x90", "-f", "flv", address))
	waiting := b.OpenURL(t, "waiting", f.API+"/watch/"+id)
	waiting.Become(t, player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 5`)
	trial.Stop()
	waiting.Become(t, player+`.ended`)

	const shown = `["lastshow", "recording", "livenow"].filter((id) => ` + player + `.shadowRoot.getElementById(id).checkVisibility()).join()`
	waiting.Reload(t)
	waiting.Become(t, player+`.shadowRoot?.getElementById("state").textContent === "This stream is not live" && `+shown+` === "lastshow"`)
	expect(t, waiting, player+`.stats.frames`, "0")
	lookAt(t, waiting, "early")
	curious := b.OpenURL(t, "curious", f.API+"/watch/"+id)
	playLastShow(t, curious)
	curious.Become(t, player+`.videoWidth === 160 && `+shown+` === "recording"`)
	curious.Evaluate(t, player+`.pause(); `+player+`.currentTime = 0`, nil) // or the recording could end first

	testproc.Start(t, "show", testmedia.Encoder(t, "600", "-f", "flv", address))
	waiting.Become(t, player+`.state === "live" && `+player+`.videoWidth === 320 && `+shown+` === ""`)
	curious.Become(t, shown+` === "recording,livenow"`)
	lookAt(t, curious, "missed")
	curious.Click(t, "#livenow")
	curious.Become(t, player+`.state === "live" && `+player+`.videoWidth === 320 && `+shown+` === ""`)
}
