//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestStreamFromTheOperatorsPages: with only the pages, an operator creates a private stream, publishes and watches it, and
// plays, downloads and deletes its recording.
func TestStreamFromTheOperatorsPages(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	f, _, _ := startOneServer(t)
	p := b.OpenURL(t, "operator", strings.Replace(f.API, "//", "//operator:"+testfleet.OperatorKey+"@", 1)+"/operator")
	shows := func(selector string) {
		t.Helper()
		p.Become(t, `document.readyState === "complete" && document.querySelector("`+selector+`") !== null`)
	}
	p.Click(t, `nav a[href$="relays"]`)
	shows("#service-archive")
	lookAt(t, p, "services")
	p.Click(t, `nav a[href$="streams"]`)
	shows("#create")
	p.Evaluate(t, `document.getElementById("namespace").value = "studio"`, nil)
	p.Click(t, "[name=record]")
	lookAt(t, p, "create")
	p.Click(t, "#create")

	shows("#key")
	var address string
	p.Click(t, "[data-copy=key]")
	p.Evaluate(t, `document.getElementById("server").textContent + "/" + getSelection()`, &address)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-f", "flv", address))
	p.Click(t, "#watch")
	p.Become(t, `frames.preview.document.querySelector("moq-player")?.stats?.frames > 30`)
	lookAt(t, p, "key")

	testproc.Eventually(t, "the archive reports the recording", func() error {
		if len(f.Call(t, "GET", "/v1/recordings", f.Account, "")["recordings"].([]any)) == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
	p.Click(t, "#stream")
	shows("[action=recording]")
	lookAt(t, p, "stream")
	p.Click(t, "[action=recording] button")
	p.Become(t, `document.querySelector("video")?.currentTime > 0`)
	lookAt(t, p, "recording")
	p.Evaluate(t, `document.getElementById("download").href`, &address)
	res, err := f.Client.Head(address)
	if err != nil {
		t.Fatal(err)
	}
	if _ = res.Body.Close(); !strings.HasPrefix(res.Header.Get("Content-Disposition"), "attachment") {
		t.Errorf("the download: %s, %v", res.Status, res.Header)
	}

	p.Click(t, "#stream")
	shows("#recordings tbody tr")
	var row string
	p.Evaluate(t, `"#" + document.querySelector("#recordings tbody tr").id`, &row)
	p.Click(t, row+" summary")
	p.Click(t, row+" .danger")
	p.Become(t, `document.querySelector("#keys") !== null && !document.querySelector("`+row+` button")`)
	if log := p.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "Content Security Policy") {
		t.Error(log)
	}
	p.Click(t, `nav a[href$="streams"]`)
	shows("[data-label=Copies]")
	lookAt(t, p, "list")
}
