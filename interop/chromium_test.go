//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMatrixInChromium runs the browser library, the publisher and the player in one Chromium. It is not parallel, see
// expectPictures.
func TestMatrixInChromium(t *testing.T) {
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	t.Run("net", func(t *testing.T) { netCells(t, r, b) })
	for _, transport := range []string{"webtransport", "websocket"} {
		t.Run("camera/"+transport, func(t *testing.T) { cameraCell(t, r, b, transport) })
	}
	t.Run("file", func(t *testing.T) { fileCell(t, r, b) })
	t.Run("close", func(t *testing.T) { closeCells(t, b) })
}

// netCells runs the exchange of js/transfer.mjs in a page, over both transports.
func netCells(t *testing.T, r *testrelay.Relay, b *testbrowser.Browser) {
	for _, c := range []struct {
		transport, version, steps string
	}{
		{"webtransport", "moq-lite-03", "end"},
		{"webtransport", "moq-lite-04", "end"},
		{"webtransport", "moq-lite-05", "datagrams,end"},
		{"webtransport", "moq-lite-06-wip", "datagrams,end"},
		{"webtransport", "moq-transport-15", ""},
		{"webtransport", "moq-transport-16", ""},
		{"webtransport", "moq-transport-17", ""},
		{"webtransport", "moq-transport-18", ""},
		{"webtransport", "moq-transport-19", ""},
		{"webtransport", "moq-transport-20", ""},
		{"websocket", "moq-lite-04", ""},
		{"websocket", "moq-lite-05", "datagrams,end"},
	} {
		t.Run(c.transport+"/"+c.version, func(t *testing.T) {
			if c.version != "moq-lite-05" && c.version != "moq-transport-20" { // nodeCells has every version
				testtool.LongOnly(t)
			}
			r := r.Offering(t, c.version)
			scheme := map[string]string{"webtransport": "https", "websocket": "ws"}[c.transport]
			p := b.Open(t, "transfer", map[string]string{
				"url": r.URL(scheme), "hash": r.Fingerprint, "name": testproc.Unique("page"),
				"transport": c.transport, "steps": c.steps,
				"version": strings.Replace(c.version, "moq-transport-", "moqt-", 1), // as a sub-protocol
			})
			var got struct {
				transferResult
				Error string `json:"error"`
			}
			p.Wait(t, "window.result", &got)
			if got.Error != "" {
				t.Fatal(got.Error)
			}
			if want := (transferResult{Version: c.version, Transport: c.transport}); got.transferResult != want {
				t.Errorf("agreed on %+v, want %+v", got.transferResult, want)
			}
		})
	}
}

// cameraCell publishes Chromium's fake camera in one page and watches it in another.
func cameraCell(t *testing.T, r *testrelay.Relay, b *testbrowser.Browser, transport string) {
	name := testproc.Unique("camera") + ".hang"
	query := map[string]string{"url": r.URL("http"), "name": name, "transport": transport}
	b.Open(t, "publish", query)
	r.AwaitAnnounced(t, name)
	expectPictures(t, b.Open(t, "watch", query))
}

// fileCell publishes a file with moq import and watches it in a page.
func fileCell(t *testing.T, r *testrelay.Relay, b *testbrowser.Browser) {
	name := testproc.Unique("file") + ".hang"
	importClip(t, r, "moqt", "", name, 100)
	r.AwaitAnnounced(t, name)
	expectPictures(t, b.Open(t, "watch", map[string]string{
		"url": r.URL("http"), "name": name, "transport": "webtransport",
	}))
}

// expectPictures demands that the player in the page really shows moving pictures. Its caller must not be parallel:
// @moq/net gives a subscription 10 s to begin, even if the page starves meanwhile, and @moq/watch does not subscribe again.
func expectPictures(t *testing.T, watch testbrowser.Page) {
	t.Helper()
	watch.Wait(t, "window.pictures >= 20", nil)
	var size [2]int
	watch.Evaluate(t, "window.size()", &size)
	if size[0] < 160 || size[1] < 120 {
		t.Errorf("the canvas is %d x %d, too small for the video", size[0], size[1])
	}
	watch.Screenshot(t, "watch")
}
