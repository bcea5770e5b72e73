package interop

import (
	"os/exec"
	"testing"
)

// TestNoNamedProtocol watches in a browser whose WebTransport cannot agree on a protocol, at a relay
// with a certificate that only its hash vouches for.
func TestNoNamedProtocol(t *testing.T) {
	t.Parallel()
	b := startBrowser(t)
	r := startRelay(t, relayConfig{})
	name := unique("synthetic")
	start(t, "publisher", exec.Command(ourProgram(t, "moqmesh"), "publish", r.url("http"), "--name", name, "--synthetic"))
	r.awaitAnnounced(t, name)
	p := b.open(t, "connect", map[string]string{"url": r.url("https"), "hash": r.fingerprint, "name": name})
	var got struct {
		Kind, Error string
		Bytes       int
	}
	p.wait(t, "window.result", &got)
	if got.Kind != "WebSocket" || got.Bytes != 1000 {
		t.Errorf("watched %+v, want frames of 1000 bytes over a WebSocket", got)
	}
}
