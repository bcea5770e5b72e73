//go:build interop

package interop

import (
	"bytes"
	"encoding/hex"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// closeCells lets a page run into each close that a relay can give it, and reads the code as
// a page does. A code that Chromium cannot read looks to a player like a lost network.
func closeCells(t *testing.T, b *testbrowser.Browser) {
	if testrelay.Chosen() != "ours" {
		testtool.NotApplicable(t, "the Rust relay ends the connection right behind the code, and Chromium often misses it")
	}
	for _, c := range []struct {
		name     string
		relay    testrelay.Config
		path     string
		protocol string
		uni      string // bytes of a stream that the page opens, hex
		bidi     string
		want     int
	}{
		{
			name: "path outside the public rules", want: 0x2, path: "other",
			relay: testrelay.Config{Public: "open/**"}, protocol: "moq-lite-05", uni: emptySetup,
		},
		{
			name: "bad token", want: 0x2, path: "other?jwt=e30.e30.e30",
			relay: testrelay.Config{Public: "open/**"}, protocol: "moq-lite-05", uni: emptySetup,
		},
		{
			name: "SETUP that is cut off", want: 0x3, protocol: "moq-lite-05", uni: "01020105",
		},
		{
			name: "no SETUP in time", want: 0x11,
			relay: testrelay.Config{Timeout: "1s"}, protocol: "moq-lite-05",
		},
		{
			name: "no common version", want: 0x15, protocol: "moql", bidi: unknownVersionSetup,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := testrelay.Start(t, c.relay)
			p := b.Open(t, "close", map[string]string{
				"url": r.URL("https") + c.path, "hash": r.Fingerprint,
				"protocol": c.protocol, "uni": c.uni, "bidi": c.bidi,
			})
			expectClose(t, p, c.want)
		})
	}
	t.Run("full", func(t *testing.T) { fullCell(t, b) })
	t.Run("drain overstayed", func(t *testing.T) { drainCell(t, b) })
}

const (
	// emptySetup is a lite SETUP stream: its type, a body of one byte, no parameters.
	emptySetup = "010100"
	// unknownVersionSetup is a CLIENT_SETUP that offers only version 0xff000099.
	unknownVersionSetup = "20000a" + "01" + "c0000000ff000099" + "00"
)

// fullCell comes to a relay that has no place. A player has to learn that, and when to try
// again, over whatever it came.
func fullCell(t *testing.T, b *testbrowser.Browser) {
	r := testrelay.Start(t, testrelay.Config{Full: true})
	testproc.Eventually(t, "full", func() error {
		if !bytes.Contains(r.Process.Tail(), []byte("new viewers are refused")) {
			return testproc.ErrNotYet
		}
		return nil
	})
	subscribe := lite.Subscribe{Broadcast: "x", Track: "video"}.Append(lite.StreamSubscribe.Append(nil, lite.V05), lite.V05)
	for _, scheme := range []string{"https", "ws"} {
		p := b.Open(t, "close", map[string]string{
			"url": r.URL(scheme), "hash": r.Fingerprint, "protocol": "moq-lite-05", "uni": emptySetup, "bidi": hex.EncodeToString(subscribe),
		})
		if reason := expectClose(t, p, 567); reason != "full; retry-ms=2000" {
			t.Errorf("%s: reason %q, want the time to wait", scheme, reason)
		}
	}
}

// drainCell stays on a relay that is shutting down.
func drainCell(t *testing.T, b *testbrowser.Browser) {
	r := testrelay.Start(t, testrelay.Config{Drain: "1s"})
	p := b.Open(t, "close", map[string]string{
		"url": r.URL("https"), "hash": r.Fingerprint, "protocol": "moq-lite-05", "uni": emptySetup,
	})
	p.Wait(t, "window.met", nil)
	r.Process.Signal(syscall.SIGTERM)
	expectClose(t, p, 0x10)
}

// expectClose returns the reason that the page can read beside the code.
func expectClose(t *testing.T, p testbrowser.Page, want int) (reason string) {
	t.Helper()
	var got struct {
		CloseCode int    `json:"closeCode"`
		Reason    string `json:"reason"`
		Error     string `json:"error"`
	}
	p.Wait(t, "window.result", &got)
	if got.Error != "" {
		t.Fatalf("the page sees %q, want close code %#x", got.Error, want)
	}
	if got.CloseCode != want {
		t.Errorf("close code %#x, reason %q, want %#x", got.CloseCode, got.Reason, want)
	}
	return got.Reason
}
