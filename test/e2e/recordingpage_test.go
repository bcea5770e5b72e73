//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestRecordingWhoseSizeChanges: the page and the command list both files of a show, and the page plays them in turn, also
// after its stream was deleted.
func TestRecordingWhoseSizeChanges(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	f, _, _ := startOneServer(t)
	stream := f.Call(t, "POST", "/v1/streams", f.Account, `{"namespace":"resized","record":true,"with_key":true}`)
	for _, size := range []string{"320x180", "160x90"} {
		testproc.Run(t, "encoder", testmedia.Encoder(t, "3", "-s", size, "-f", "flv", stream["ingest"].(map[string]any)["rtmp"].(string)))
	}
	var show map[string]any
	testproc.Eventually(t, "the archive reports both runs", func() error {
		for _, listed := range f.Call(t, "GET", "/v1/timelines?stream="+stream["id"].(string), f.Account, "")["timelines"].([]any) {
			if show = listed.(map[string]any); show["runs"] == 2.0 {
				return nil
			}
		}
		return testproc.ErrNotYet
	})
	key := filepath.Join(t.TempDir(), "account.key")
	if err := os.WriteFile(key, []byte(f.Account), 0o600); err != nil {
		t.Fatal(err)
	}
	command := f.Command("moqmesh", "timeline", "clip", show["id"].(string), "--api", f.API, "--key-file", key)
	if addresses := strings.Fields(string(testproc.Run(t, "clip", command))); len(addresses) != 2 {
		t.Errorf("the command prints %q, want two addresses", addresses)
	}

	p := b.OpenURL(t, "operator", strings.Replace(f.API, "//", "//operator:"+testfleet.OperatorKey+"@", 1)+"/operator/streams?id="+stream["id"].(string))
	shows := func(selector string) {
		t.Helper()
		p.Become(t, `document.readyState === "complete" && document.querySelector("`+selector+`") !== null`)
	}
	shows("#delete")
	for _, control := range []string{"#delete summary", "#confirm", "#keep-recordings"} {
		p.Click(t, control)
	}
	lookAt(t, p, "deletion")
	p.Click(t, "#delete .danger")
	shows("#deleted")
	p.Click(t, "#deleted a")
	shows("#kept [action=recording]")
	lookAt(t, p, "kept")
	p.Click(t, "[action=recording] button")
	p.Become(t, `document.querySelectorAll("#files li").length === 2 && document.getElementById("download").textContent.includes("ZIP")`)
	lookAt(t, p, "files")
	p.Become(t, `document.querySelector("video").videoWidth === 160 && document.querySelector("video").currentTime > 0`)
	var address string
	p.Evaluate(t, `document.getElementById("download").href`, &address)
	res, err := f.Client.Head(address)
	if err != nil {
		t.Fatal(err)
	}
	if _ = res.Body.Close(); res.Header.Get("Content-Type") != "application/zip" {
		t.Errorf("the download: %s, %v", res.Status, res.Header)
	}
}
